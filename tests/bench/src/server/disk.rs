//! What the disk can do without a server: writers that append a block to a file, and sync it.
//!
//! A writer runs alone and then beside two others, in eight pairs of 0.4 s. Three servers on one
//! disk each sync every write of a single connection, so the ratio of the two rates is about the
//! most that they can reach of one Redis.

use super::pairs::quartiles;
use anyhow::Result;
use std::fs::File;
use std::io::{Seek, Write};
use std::path::Path;
use std::thread;
use std::time::{Duration, Instant};

const BLOCK: [u8; 4_096] = [1; 4_096];
/// The number of blocks in each file. A writer that reaches the end begins again.
const BLOCKS: usize = 2_000;
const PAIRS: usize = 8;
const RUN: Duration = Duration::from_millis(400);

/// Prints the sync rates of one writer and of three. Three servers on one disk can't answer a
/// single connection faster than one of three writers syncs.
pub fn compare(dir: &Path) -> Result<()> {
    let files = [1, 2, 3].map(|number| preallocate(&dir.join(format!("writer-{number}"))));
    let files = files.into_iter().collect::<Result<Vec<_>>>()?;
    let mut alone = Vec::new();
    let mut shared = Vec::new();
    let mut ratios = Vec::new();
    for _ in 0..PAIRS {
        let one = rate_of_each(&files[..1])?;
        let three = rate_of_each(&files)?;
        alone.push(one);
        shared.push(three);
        ratios.push(three / one);
    }
    let [_, alone, _] = quartiles(alone);
    let [_, shared, _] = quartiles(shared);
    let [low, median, high] = quartiles(ratios);
    println!("| syncs/s of one writer | of each of three writers | ratio | its quartiles |");
    println!("|--:|--:|--:|--:|");
    println!("| {alone:.0} | {shared:.0} | {median:.2} | {low:.2} to {high:.2} |");
    Ok(())
}

/// Measures the 90th percentile of a single writer's sync times.
pub fn p90(dir: &Path) -> Result<Duration> {
    let mut times = syncs(&preallocate(&dir.join("writer"))?)?;
    times.sort_unstable();
    Ok(times[times.len() * 9 / 10])
}

/// Creates a file whose blocks are already allocated, like a segment of the log.
fn preallocate(path: &Path) -> Result<File> {
    let mut file = File::create(path)?;
    file.write_all(&BLOCK.repeat(BLOCKS))?;
    file.sync_all()?;
    Ok(file)
}

/// The mean syncs per second of writers that run at the same time.
fn rate_of_each(files: &[File]) -> Result<f64> {
    thread::scope(|scope| {
        let writers = Vec::from_iter(files.iter().map(|file| scope.spawn(|| syncs(file))));
        let mut sum = 0.0;
        for writer in writers {
            let times = writer.join().expect("a writer does not panic")?;
            sum += times.len() as f64 / times.iter().sum::<Duration>().as_secs_f64();
        }
        Ok(sum / files.len() as f64)
    })
}

/// The time of each write with its sync.
fn syncs(mut file: &File) -> Result<Vec<Duration>> {
    let begin = Instant::now();
    let mut times = Vec::new();
    while begin.elapsed() < RUN {
        if times.len() % BLOCKS == 0 {
            file.rewind()?;
        }
        let begin = Instant::now();
        file.write_all(&BLOCK)?;
        file.sync_data()?;
        times.push(begin.elapsed());
    }
    Ok(times)
}
