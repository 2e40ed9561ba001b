//! Links that open a scenario in the page, in the same format as www/src/share/link.ts.

use anyhow::{Context, Result, bail};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use flate2::Compression;
use flate2::write::DeflateEncoder;
use flotilla_core::types::Instant;
use std::io::Write;

/// The longest link that the page accepts, in characters.
const MAX_CHARS: usize = 64 << 10;

/// The link that opens a scenario at `at`.
///
/// # Errors
/// It is too long for a link.
pub fn link(page: &str, toml: &str, at: Option<(Instant, u64)>) -> Result<String> {
    let mut packed = DeflateEncoder::new(Vec::new(), Compression::best());
    packed.write_all(toml.as_bytes()).context("packing")?;
    let packed = packed.finish().context("packing")?;
    let mut fragment = format!("#s1={}", URL_SAFE_NO_PAD.encode(packed));
    if let Some((time, step)) = at {
        fragment += &format!("&t={}&n={step}", time.0);
    }
    if fragment.len() > MAX_CHARS {
        bail!("the scenario is too long for a link; open the file in the page instead");
    }
    Ok(format!("{page}{fragment}"))
}
