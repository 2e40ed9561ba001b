//! The engine, through its interface. `server/tests/scripts.txt` compares its replies with Redis's.

mod context;
mod determinism;
mod levels;
mod limits;
mod replies;
mod sandbox;
