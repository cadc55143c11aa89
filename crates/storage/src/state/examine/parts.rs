//! Parts of an examination on several threads. What they find is put together in their order, however many threads there are.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread;
use std::time::Duration;

use banyan_domain::ViewFault;

/// How often whoever waits is asked whether to go on.
const ASKED_EVERY: Duration = Duration::from_millis(100);
/// Priority of the threads, from 0 to 19: they give way to whoever serves requests.
const NICE: i32 = 15;

/// Does all parts by their numbers, and hands what each gives to `take`, in their order. `goes_on` is asked every so often, and ends everything by `false`; then, or when
/// `take` has ended it, the answer is false. A part ends early when its flag is set. With one thread, that of the caller does the work.
pub(super) fn in_order<T: Send>(
    (parts, threads): (Range<u64>, usize),
    part: impl Fn(u64, &AtomicBool) -> Result<T, ViewFault> + Sync,
    mut goes_on: impl FnMut() -> bool,
    mut take: impl FnMut(T) -> bool,
) -> Result<bool, ViewFault> {
    let stopped = AtomicBool::new(false);
    if threads <= 1 {
        for at in parts {
            if !take(part(at, &stopped)?) || !goes_on() {
                return Ok(false);
            }
        }
        return Ok(true);
    }
    let next = AtomicU64::new(parts.start);
    let (sender, receiver) = mpsc::channel();
    thread::scope(|scope| {
        for _ in 0..threads {
            let (sender, next, part, stopped) = (sender.clone(), &next, &part, &stopped);
            scope.spawn(move || {
                give_way();
                loop {
                    let at = next.fetch_add(1, Ordering::Relaxed);
                    if at >= parts.end || sender.send((at, part(at, stopped))).is_err() {
                        break;
                    }
                }
            });
        }
        drop(sender);
        let stop = || {
            stopped.store(true, Ordering::Relaxed);
            next.store(parts.end, Ordering::Relaxed);
        };
        let (mut early, mut expected) = (BTreeMap::new(), parts.start);
        loop {
            match receiver.recv_timeout(ASKED_EVERY) {
                Ok((at, done)) => early.insert(at, done),
                Err(RecvTimeoutError::Disconnected) => return Ok(expected == parts.end),
                Err(RecvTimeoutError::Timeout) => None,
            };
            while let Some(done) = early.remove(&expected) {
                expected += 1;
                let taken = done.map(&mut take);
                if !matches!(taken, Ok(true)) {
                    stop();
                    return taken;
                }
            }
            if !goes_on() {
                stop();
                return Ok(false);
            }
        }
    })
}

/// Does a part beside the caller's own work, or after it where there is one thread. Where that work fails or answers false, the part's flag is set and it gives nothing.
pub(super) fn beside<T: Send>(
    threads: usize,
    part: impl Fn(&AtomicBool) -> Result<T, ViewFault> + Sync,
    own: impl FnOnce() -> Result<bool, ViewFault>,
) -> Result<Option<T>, ViewFault> {
    let stopped = AtomicBool::new(false);
    if threads <= 1 {
        return own()?.then(|| part(&stopped)).transpose();
    }
    thread::scope(|scope| {
        let other = scope.spawn(|| {
            give_way();
            part(&stopped)
        });
        let finished = own();
        stopped.store(finished != Ok(true), Ordering::Relaxed);
        let done = other
            .join()
            .unwrap_or_else(|panic| std::panic::resume_unwind(panic));
        finished?.then_some(done).transpose()
    })
}

fn give_way() {
    // Without it the thread works all the same.
    let _ = rustix::process::setpriority_process(None, NICE);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_part_beside_other_work_ends_with_it() {
        let fault = || ViewFault::Unreadable(String::from("x"));
        let endless = |stopped: &AtomicBool| {
            while !stopped.load(Ordering::Relaxed) {
                thread::yield_now();
            }
            Ok(())
        };
        for threads in [1, 2] {
            assert_eq!(beside(threads, |_| Ok(7), || Ok(true)), Ok(Some(7)));
            assert_eq!(
                beside::<()>(threads, |_| Err(fault()), || Ok(true)),
                Err(fault())
            );
            assert_eq!(beside(threads, endless, || Ok(false)), Ok(None));
            assert_eq!(beside(threads, endless, || Err(fault())), Err(fault()));
        }
    }

    #[test]
    fn parts_come_in_their_order_and_end_when_told() {
        for threads in [1, 2, 5] {
            let all = |parts| (0..parts, threads);
            let mut taken = Vec::new();
            let whole = in_order(
                all(40),
                |at, _| Ok(at),
                || true,
                |at| {
                    taken.push(at);
                    true
                },
            );
            assert_eq!(whole, Ok(true));
            assert_eq!(taken, (0..40).collect::<Vec<_>>());
            assert_eq!(
                in_order((7..9, threads), |at, _| Ok(at), || true, |at| at >= 7),
                Ok(true)
            );
            assert_eq!(
                in_order(all(0), |at, _| Ok(at), || true, |_| true),
                Ok(true)
            );
            assert_eq!(
                in_order(all(40), |at, _| Ok(at), || true, |at| at < 7),
                Ok(false)
            );
            let fault = || ViewFault::Unreadable(String::from("x"));
            let broken = |at, _: &AtomicBool| if at == 9 { Err(fault()) } else { Ok(at) };
            assert_eq!(in_order(all(40), broken, || true, |_| true), Err(fault()));
            let endless = |_, stopped: &AtomicBool| {
                while threads > 1 && !stopped.load(Ordering::Relaxed) {
                    thread::yield_now();
                }
                Ok(())
            };
            assert_eq!(in_order(all(9), endless, || false, |()| true), Ok(false));
        }
    }
}
