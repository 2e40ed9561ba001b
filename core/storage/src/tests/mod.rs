//! Recovery against everything that a disk may contain: each case and their combinations, crashes
//! at any operation, every changed byte and every cut file, and the limits of the log. Also the log
//! while it is written, and the survey.

mod cases;
mod combinations;
mod crashes;
mod damage;
mod disk;
mod entry_range;
mod log;
mod reused;
mod server;
mod survey;
mod take_back;
mod wal;
