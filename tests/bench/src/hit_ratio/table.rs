//! One table of miss ratios, measured on all cores.

use super::Contender;
use super::simulate::Missed;
use super::trace::Trace;
use std::fmt;
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;

#[derive(Clone, Debug)]
pub(super) struct Column {
    pub(super) name: String,
    pub(super) capacity: u64,
    pub(super) reported: u64,
}

pub(super) struct Table {
    columns: Vec<String>,
    rows: Vec<(String, Vec<Missed>)>,
}

impl Table {
    pub(super) fn of(trace: &Trace, contenders: &[Contender], columns: &[Column]) -> Table {
        let cells = contenders.len() * columns.len();
        let results = Mutex::new(vec![Missed::default(); cells]);
        let next_cell = AtomicUsize::new(0);
        let take = || {
            let cell = next_cell.fetch_add(1, Ordering::Relaxed);
            (cell < cells).then_some(cell)
        };

        let work = || {
            while let Some(cell) = take() {
                let column = &columns[cell % columns.len()];
                let contender = contenders[cell / columns.len()];
                let missed = contender.run(trace, column.capacity, column.reported);
                results
                    .lock()
                    .expect("no run panics while it holds the lock")[cell] = missed;
            }
        };
        thread::scope(|scope| {
            for _ in 0..thread::available_parallelism().map_or(1, usize::from) {
                scope.spawn(work);
            }
        });

        let results = results.into_inner().expect("all runs are over");
        let rows = contenders.iter().zip(results.chunks(columns.len()));
        Table {
            columns: columns.iter().map(|column| column.name.clone()).collect(),
            rows: rows
                .map(|(contender, missed)| (contender.name(), missed.to_vec()))
                .collect(),
        }
    }
}

impl fmt::Display for Table {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:<27}", "")?;
        for column in &self.columns {
            write!(f, "{column:>16}")?;
        }
        writeln!(f)?;
        for (name, row) in &self.rows {
            write!(f, "{name:<27}")?;
            for missed in row {
                write!(
                    f,
                    "    {:.4} | {:.3}",
                    missed.request_ratio(),
                    missed.byte_ratio()
                )?;
            }
            writeln!(f)?;
        }
        Ok(())
    }
}
