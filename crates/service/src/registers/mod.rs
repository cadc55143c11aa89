//! What is kept beside a person's record: scans and open work.

mod attachments;
mod work;
