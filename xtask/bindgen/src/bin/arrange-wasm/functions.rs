//! Puts similar functions next to each other, because gzip finds repetitions in the last 32 kB only.

use std::collections::BTreeMap;
use std::convert::Infallible;

use anyhow::Result;
use wasm_encoder::reencode::{Error, Reencode};
use wasm_encoder::{CodeSection, FunctionSection, Module};
use wasmparser::{CodeSectionReader, CustomSectionReader, FunctionSectionReader, Parser, Payload};

/// Functions are similar if they share pieces of so many bytes.
const PIECE: usize = 5;
/// A piece that more functions have is always near, in any order.
const COMMON: usize = 2_000;
/// A piece that lies so many bytes back counts half.
const HALF: f64 = 24_000.0;
/// A score is divided by this power of the function's length. At 1, all long functions would come last.
const LENGTH_POWER: f64 = 0.7;

pub(crate) fn sort(wasm: &[u8]) -> Result<Vec<u8>> {
    let mut bodies = Vec::new();
    for payload in Parser::new(0).parse_all(wasm) {
        if let Payload::CodeSectionEntry(body) = payload? {
            bodies.push(body.as_bytes());
        }
    }
    let functions = wasmparser::validate(wasm)?.as_ref().function_count();
    // Imported functions have the first indexes, and keep them.
    let imported = functions as usize - bodies.len();
    let order = order(&bodies);
    let mut indexes: Vec<u32> = (0..functions).collect();
    for (new, old) in order.iter().enumerate() {
        indexes[imported + old] = (imported + new) as u32;
    }
    let mut module = Module::new();
    Sorted { order, indexes }.parse_core_module(&mut module, Parser::new(0), wasm)?;
    Ok(module.finish())
}

#[derive(Default)]
struct Piece {
    /// The functions that have it.
    functions: Vec<usize>,
    /// Where the last of them ends in the new order.
    seen_at: Option<usize>,
}

/// Always continues with the function that shares the most with the recent ones. Rare pieces count more.
fn order(bodies: &[&[u8]]) -> Vec<usize> {
    let mut pieces: BTreeMap<&[u8], Piece> = BTreeMap::new();
    for (function, body) in bodies.iter().enumerate() {
        for bytes in body.windows(PIECE) {
            let functions = &mut pieces.entry(bytes).or_default().functions;
            if functions.last() != Some(&function) {
                functions.push(function);
            }
        }
    }
    pieces.retain(|_, piece| (2..COMMON).contains(&piece.functions.len()));

    let left_after = |bytes: usize| 0.5_f64.powf(bytes as f64 / HALF);
    let length = |body: &&[u8]| (body.len() as f64).powf(LENGTH_POWER);
    let lengths: Vec<f64> = bodies.iter().map(length).collect();
    let mut scores = vec![0.0_f64; bodies.len()];
    let mut rest: Vec<usize> = (0..bodies.len()).collect();
    let (mut order, mut end) = (Vec::new(), 0);
    while let Some(&next) = rest
        .iter()
        .max_by(|a, b| scores[**a].total_cmp(&scores[**b]))
    {
        rest.retain(|function| *function != next);
        order.push(next);
        end += bodies[next].len();
        let left = left_after(bodies[next].len());
        scores.iter_mut().for_each(|score| *score *= left);
        for bytes in bodies[next].windows(PIECE) {
            let Some(piece) = pieces.get_mut(bytes) else {
                continue;
            };
            let counted = piece.seen_at.replace(end);
            let counted = counted.map_or(0.0, |at| left_after(end - at));
            let gain = (1.0 - counted) / (piece.functions.len() as f64).cbrt();
            for &function in &piece.functions {
                scores[function] += gain / lengths[function];
            }
        }
    }
    order
}

struct Sorted {
    /// The former places of the bodies.
    order: Vec<usize>,
    /// The new index of each function.
    indexes: Vec<u32>,
}

impl Reencode for Sorted {
    type Error = Infallible;

    fn function_index(&mut self, old: u32) -> Result<u32, Error> {
        Ok(self.indexes[old as usize])
    }

    fn parse_function_section(
        &mut self,
        new: &mut FunctionSection,
        old: FunctionSectionReader<'_>,
    ) -> Result<(), Error> {
        let types: Vec<u32> = old.into_iter().collect::<Result<_, _>>()?;
        for &function in &self.order {
            new.function(types[function]);
        }
        Ok(())
    }

    fn parse_code_section(
        &mut self,
        new: &mut CodeSection,
        old: CodeSectionReader<'_>,
    ) -> Result<(), Error> {
        let bodies: Vec<_> = old.into_iter().collect::<Result<_, _>>()?;
        for function in self.order.clone() {
            self.parse_function_body(new, bodies[function].clone())?;
        }
        Ok(())
    }

    fn parse_custom_section(
        &mut self,
        _: &mut Module,
        _: CustomSectionReader<'_>,
    ) -> Result<(), Error> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::order;

    #[test]
    fn similar_functions_become_neighbors() {
        let bodies = ["one vote", "1 snapshot", "", "one voter", "2 snapshots"];
        assert_eq!(order(&bodies.map(str::as_bytes)), [4, 1, 3, 0, 2]);
    }
}
