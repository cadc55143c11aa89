//! Integration tests of a node: real clusters in this process, driven over TLS with generated clients.

#![expect(
    clippy::disallowed_methods,
    reason = "tests use files and sockets directly"
)]
#![expect(clippy::unwrap_used, reason = "a test that cannot go on has failed")]

mod access_log;
mod accounts;
mod answers;
mod api;
mod applications;
mod attachments;
mod authorisation;
mod authorize;
mod bad_input;
mod biometrics;
mod calls;
mod cards;
mod certificates;
mod claims;
mod cluster;
mod compatibility;
mod config;
mod confirmations;
mod connections;
mod consent;
mod consent_adapters;
mod consistency;
mod console;
mod documents;
mod drill_lock;
mod drills;
mod feed;
mod followers;
mod forecast;
mod forwarding;
mod freshness;
mod hangs;
mod health;
mod http_edge;
mod integrators;
mod intermediates;
mod keys;
mod lifecycle;
mod many;
mod members;
mod merge_form;
mod moves;
mod offers;
mod osia;
mod outbox;
mod overview;
mod people;
mod portal_pages;
mod portals;
mod privacy;
mod process;
mod reads;
mod recent_entries;
mod record_pages;
mod relays;
mod request_limits;
mod residence;
mod residence_lists;
mod residents;
mod roles;
mod rotation;
mod scan;
mod sideways;
mod sign_in_with_banyan;
mod source_documents;
mod truth;
mod units;
mod used_certificates;
mod waiting;
mod webhooks;
mod who_looked;
mod work;
mod writes;
