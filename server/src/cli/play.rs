//! `flotilla play`: serves the playground on this machine. Its cluster runs in the browser, so no
//! server starts.

use super::args::print;
use super::web_server::{self, Page};
use anyhow::{Context, Result};
use clap::Args;
use std::future::ready;
use std::net::{Ipv4Addr, SocketAddr};
use std::ops::Range;
use std::path::PathBuf;
use std::sync::Arc;
use tokio::net::TcpListener;

/// The ports to try, in order. The links that `flotilla-tools` prints name the first one.
const PORTS: Range<u16> = 7878..7978;

const NO_PAGE: &str = "\
this program was built without the playground. To get it, do one of these:
  - Install the program again with `--features page` added to `cargo install`. That needs Node.js.
  - Use a release binary, which includes the playground.
  - In a clone, run `cargo xtask play`. Or run `cargo xtask build`, and then `flotilla play --page dist`.";

#[derive(Args)]
pub struct Play {
    /// The port to serve on. Defaults to 7878, or the next free port.
    #[arg(long)]
    port: Option<u16>,
    /// Print the URL without opening a browser.
    #[arg(long)]
    no_open: bool,
    /// Serve the playground from this directory instead of the embedded build.
    #[arg(long, value_name = "DIR")]
    page: Option<PathBuf>,
}

impl Play {
    pub fn run(self) -> Result<()> {
        let page = Arc::new(Page::chosen(self.page.as_deref())?.context(NO_PAGE)?);
        crate::runtime()?.block_on(async {
            let listener = listen(self.port).await?;
            let address = format!("http://{}/", listener.local_addr()?);
            print(&format!(
                "The page is at {address}\nThe manual is at {address}docs/\nCtrl-C stops serving them.\n"
            ));
            if !self.no_open && open::that_detached(&address).is_err() {
                print("Could not open a browser. Open that address yourself.\n");
            }
            web_server::serve(listener, move |request| ready(page.file(&request))).await;
            Ok(())
        })
    }
}

async fn listen(port: Option<u16>) -> Result<TcpListener> {
    let ports = port.map_or(Vec::from_iter(PORTS), |port| vec![port]);
    let address = |port: &u16| SocketAddr::from((Ipv4Addr::LOCALHOST, *port));
    let listener = TcpListener::bind(&Vec::from_iter(ports.iter().map(address))[..]).await;
    listener.with_context(|| {
        format!(
            "can't serve on port {}; choose another with --port",
            ports[0]
        )
    })
}
