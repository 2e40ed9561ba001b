//! The addresses of the playground and the manual, for the links that the tools print.

/// The address of the published site. It is [`LOCAL_PAGE`] until `cargo xtask address` sets it.
const SITE: &str = env!("CARGO_PKG_HOMEPAGE");
/// The address at which `flotilla play` and `cargo xtask play` serve the playground.
pub const LOCAL_PAGE: &str = "http://localhost:7878/";

/// Returns the playground that links open by default. Under `cargo xtask` that is the local one: a
/// clone may have changed the core, and then only its own playground repeats its runs.
pub fn page() -> &'static str {
    if std::env::var_os("FLOTILLA_XTASK").is_some() {
        LOCAL_PAGE
    } else {
        SITE
    }
}

/// The page of the manual about the protocol of `test-raft`.
pub fn protocol() -> String {
    if SITE == LOCAL_PAGE {
        return "docs/reference/test-raft.md".into();
    }
    format!("{SITE}docs/reference/test-raft.html")
}
