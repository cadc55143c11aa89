//! Paths and names of release 0.1, kept for programs written against it.

pub use banyan_service::{clock, metrics};

pub mod services {
    pub use banyan_service::{
        Drills, HeldScans, NodeFacts, RegistrationQuota as Allotments, ServiceParts, Verifications,
    };

    pub use crate::edge::forwarded::Forwarded;
    pub use crate::edge::grpc::{AdminService, RegistryService};
}

pub mod places {
    pub use banyan_service::pipeline::limiter::{
        ConcurrencyLimiter as Places, Counted, Counter, Permit as Place,
    };
}

pub(crate) mod gate {
    pub use banyan_service::Deadline as AnswerBy;
    pub use banyan_service::pipeline::admission::{
        BackpressureCheck as Room, Gate, Pass, ResponsePermits as Held, timed_out,
    };
}
