//! The crate seen from outside: stories, properties, the policy table.
#![allow(clippy::unwrap_used, reason = "a panic is how a test fails")]

mod allotment;
mod any_reforms;
mod approvals;
mod areas;
mod attachments;
mod cards;
mod concerned;
mod drafts;
mod fixtures;
mod grouping;
mod hamlets;
mod households;
mod keys;
mod links;
mod listed;
mod lives;
mod moves;
mod national_merger;
mod outbox;
mod parsers;
mod paths;
mod places;
mod plans;
mod policy_table;
mod prefetch;
mod reading;
mod scan_policy;
mod scripts;
mod second_number;
mod story;
mod told;
mod truth;
mod watched;
mod words;
