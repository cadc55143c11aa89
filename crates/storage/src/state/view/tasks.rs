//! What offices have to look at, unit by unit.

use banyan_domain::{CalendarDate, Locality, PersonId, PersonVersion, Task, ViewFault};
use rocksdb::ReadOptions;

use super::pages::Newest;
use super::{ReadView, fault};
use crate::state::records::{open, unread};
use crate::state::schema;

impl ReadView {
    /// Calls `visit` with what ends by the end of a day, or is to be done now, in these places, and with the newest version of each person, until it returns
    /// false. The places are in ascending order; in each, tasks come by day, after the one given.
    ///
    /// # Errors
    /// [`ViewFault`]; an index entry without a person is one.
    pub fn visit_tasks(
        &self,
        places: &[Locality],
        by: CalendarDate,
        after: Option<&(Task, PersonId)>,
        mut visit: impl FnMut(&(Task, PersonId), PersonVersion) -> bool,
    ) -> Result<(), ViewFault> {
        let reader = self.reader();
        let mut newest = Newest::of(reader, false);
        for locality in places {
            let [first, end] = schema::tasks_until(locality, by);
            let from = match after {
                Some((task, _)) if *locality < task.locality => continue,
                Some((task, person)) if *locality == task.locality => {
                    schema::task_key(task, PersonId(person.get() + 1)).to_vec()
                }
                _ => first.to_vec(),
            };
            let mut options = ReadOptions::default();
            options.set_iterate_upper_bound(end);
            options.fill_cache(false);
            let mut iterator = reader.snapshot.raw_iterator_cf_opt(reader.indexes, options);
            iterator.seek(from);
            while let Some((key, value)) = iterator.item() {
                let task = parse(key)?;
                open(key, value)?;
                if !visit(&task, newest.version(task.1)?) {
                    return Ok(());
                }
                iterator.next();
            }
            iterator.status().map_err(|error| unread(&error))?;
        }
        Ok(())
    }
}

fn parse(key: &[u8]) -> Result<(Task, PersonId), ViewFault> {
    schema::parse_task_key(key).ok_or_else(|| fault("a TASK key does not parse"))
}
