//! The register of temporary residents: the flags that choose it.

use banyan_wire::v1;
use clap::Args;

use crate::shell::failure::Failure;
use crate::shell::input::Faults;

/// For a command that has a `--temporary` flag.
#[derive(Debug, Args)]
pub(crate) struct WhichStays {
    /// With --temporary, the day of the register (default: today)
    #[arg(long, value_name = "DAY", requires = "temporary")]
    on: Option<String>,
    /// With --temporary, only stays that are over within 30 days unless renewed
    #[arg(long, requires = "temporary", conflicts_with_all = ["lapsed", "coming"])]
    ending: bool,
    /// With --temporary, stays that ran out and were neither renewed, replaced nor ended
    #[arg(long, requires = "temporary", conflicts_with = "coming")]
    lapsed: bool,
    /// With --temporary, stays that have not begun
    #[arg(long, requires = "temporary")]
    coming: bool,
}

impl WhichStays {
    /// A request with only the day and the filter set.
    pub(crate) fn request(&self) -> Result<v1::ScanPersonsRequest, Failure> {
        let mut faults = Faults::default();
        let stays_on = self.on.as_deref().and_then(|it| faults.date("--on", it));
        faults.check()?;
        let filter = if self.ending {
            v1::StayFilter::Ending
        } else if self.lapsed {
            v1::StayFilter::Lapsed
        } else if self.coming {
            v1::StayFilter::Coming
        } else {
            v1::StayFilter::Unspecified
        };
        Ok(v1::ScanPersonsRequest {
            stays_on,
            stays: filter.into(),
            ..Default::default()
        })
    }
}
