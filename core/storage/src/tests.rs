//! Recovery against everything that a disk may contain: each case and their combinations, crashes
//! at any operation, every changed byte and every cut file, and the limits of the log. Also the log
//! while it is written, and the survey.

mod cases;
mod combinations;
mod corruption;
mod crashes;
mod entry_range;
mod legacy;
mod log;
mod scan;
mod server;
mod stop_record;
mod unquarantine;
mod wal;
