//! The jobs that an office does at the counter. Several jobs can share one command.

use crate::engine::command::metadata::CommandName;
use crate::values::level::FeatureLevel;

macro_rules! jobs {
    ($($name:ident = $label:literal: $command:ident;)+) => {
        /// Something that an office can start.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub enum Job {
            $(#[doc = concat!("The job `", $label, "`.")] $name),+
        }

        impl Job {
            /// Every job.
            pub const ALL: &'static [Self] = &[$(Self::$name),+];

            /// Its stable name in the API.
            #[must_use]
            pub const fn label(self) -> &'static str {
                match self {
                    $(Self::$name => $label),+
                }
            }

            /// The command that it submits.
            #[must_use]
            pub const fn command(self) -> CommandName {
                match self {
                    $(Self::$name => CommandName::$command),+
                }
            }
        }
    };
}

jobs! {
    Birth = "birth": RegisterBirth;
    Death = "death": RecordDeath;
    Marriage = "marriage": RegisterMarriage;
    ForeignMarriage = "foreign-marriage": RegisterMarriage;
    Divorce = "divorce": EndMarriage;
    EndNamedMarriage = "end-named-marriage": EndMarriage;
    UnidentifiedDeath = "unidentified-death": RecordUnidentifiedDeath;

    Parentage = "parentage": RecogniseParent;
    ForeignParent = "foreign-parent": RecogniseParent;
    Adoption = "adoption": RegisterAdoption;
    Guardianship = "guardianship": AppointGuardian;
    EndAdoption = "end-adoption": EndAdoption;
    EndGuardianship = "end-guardianship": EndGuardianship;
    BarParent = "bar-parent": BarParent;

    Household = "household": RegisterHousehold;
    Join = "join": JoinHousehold;
    Head = "head": ChangeHead;
    EndResidence = "end-residence": EndResidence;

    Stay = "stay": RegisterStay;
    EndStay = "end-stay": EndStay;
    Absence = "absence": DeclareAbsence;
    EndAbsence = "end-absence": EndAbsence;
    ShortStay = "short-stay": NotifyStay;
    AmendShortStay = "amend-short-stay": AmendStay;

    Register = "register": RegisterPerson;
    Correct = "correct": CorrectPerson;
    RequestCorrection = "request-correction": RequestCorrection;
    AllotPin = "allot-pin": AllotPin;
    ReplacePin = "replace-pin": ReestablishPin;
    Duplicate = "duplicate": ReportDuplicate;
    ApplyForCard = "apply-for-card": ApplyForCard;
    EarlierCard = "earlier-card": ImportCard;
    NameOfficer = "name-officer": NameOfficer;
    EndOfficer = "end-officer": NameOfficer;
    Merge = "merge": MergeRecords;
    Dismiss = "dismiss": DismissDuplicate;

    AnnulDeath = "annul-death": AnnulDeath;
    EndParentage = "end-parentage": EndParentage;
    LiftParentBar = "lift-parent-bar": LiftParentBar;
    WithdrawShortStay = "withdraw-short-stay": WithdrawStay;
    Part = "part": PartRecords;
    RemoveEarlierCard = "remove-earlier-card": RemoveImportedCard;
    RequestVoid = "request-void": RequestVoid;
    Void = "void": VoidRecord;
    WithdrawVoid = "withdraw-void": WithdrawVoid;
}

impl Job {
    /// The feature level that enables it.
    pub(crate) const fn level(self) -> FeatureLevel {
        match self {
            Self::ForeignMarriage | Self::ForeignParent | Self::EndNamedMarriage => {
                FeatureLevel::RELEASE_0_3
            }
            _ => self.command().metadata().level,
        }
    }
}
