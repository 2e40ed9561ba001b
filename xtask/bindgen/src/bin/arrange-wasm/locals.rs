//! Locals are numbered after the parameters, so the same code has other bytes in a function with one more
//! parameter. Unused locals fill the gap, so that the used ones start at the same index in most functions.

use std::convert::Infallible;
use std::iter::repeat_n;

use anyhow::Result;
use wasm_encoder::reencode::{Error, Reencode};
use wasm_encoder::{CodeSection, Function, Instruction, Module, ValType};
use wasmparser::{FunctionBody, Parser, Payload};

/// Where the locals of type `i32` start, and the others.
const FIRST_I32: usize = 6;
const FIRST_OTHER: usize = 16;

pub(crate) fn renumber(wasm: &[u8]) -> Result<Vec<u8>> {
    let (mut types, mut parameters) = (Vec::new(), Vec::new());
    for payload in Parser::new(0).parse_all(wasm) {
        match payload? {
            Payload::TypeSection(all) => {
                types = all.into_iter_err_on_gc_types().collect::<Result<_, _>>()?;
            }
            Payload::FunctionSection(all) => {
                for index in all {
                    parameters.push(types[index? as usize].params().len());
                }
            }
            _ => {}
        }
    }
    let mut module = Module::new();
    Renumbered { parameters }.parse_core_module(&mut module, Parser::new(0), wasm)?;
    Ok(module.finish())
}

/// Returns the new locals, and the new index of each parameter and former local.
fn padded(parameters: usize, locals: &[ValType], first: Option<usize>) -> (Vec<ValType>, Vec<u32>) {
    let mut indexes: Vec<u32> = (0..).take(parameters + locals.len()).collect();
    let mut former: Vec<_> = (parameters..).zip(locals).collect();
    former.sort_by_key(|(index, kind)| (**kind, Some(*index) != first));
    let mut padded = Vec::new();
    for (index, &kind) in former {
        let start = if kind == ValType::I32 {
            FIRST_I32
        } else {
            FIRST_OTHER
        };
        let gap = start.saturating_sub(parameters + padded.len());
        padded.extend(repeat_n(ValType::I32, gap));
        indexes[index] = (parameters + padded.len()) as u32;
        padded.push(kind);
    }
    (padded, indexes)
}

struct Renumbered {
    /// How many each body has.
    parameters: Vec<usize>,
}

impl Reencode for Renumbered {
    type Error = Infallible;

    fn parse_function_body(
        &mut self,
        code: &mut CodeSection,
        body: FunctionBody<'_>,
    ) -> Result<(), Error> {
        let (mut locals, mut instructions) = (Vec::new(), Vec::new());
        for group in body.get_locals_reader()? {
            let (count, kind) = group?;
            locals.extend(repeat_n(self.val_type(kind)?, count as usize));
        }
        for operator in body.get_operators_reader()? {
            instructions.push(self.instruction(operator?)?);
        }
        // The address of the stack frame is the local that most code uses.
        let frame = match instructions[..] {
            [
                Instruction::GlobalGet(_),
                _,
                _,
                Instruction::LocalTee(frame),
                ..,
            ] => Some(frame as usize),
            _ => None,
        };
        let (locals, indexes) = padded(self.parameters[code.len() as usize], &locals, frame);
        let mut function = Function::new_with_locals_types(locals);
        for mut instruction in instructions {
            if let Instruction::LocalGet(index)
            | Instruction::LocalSet(index)
            | Instruction::LocalTee(index) = &mut instruction
            {
                *index = indexes[*index as usize];
            }
            function.instruction(&instruction);
        }
        code.function(&function);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::padded;
    use wasm_encoder::ValType::{I32, I64};

    #[test]
    fn locals_have_the_same_indexes_unless_parameters_need_them() {
        let indexes = |parameters| padded(parameters, &[I32, I64, I32], Some(parameters + 2)).1;
        assert_eq!(indexes(0), [7, 16, 6]);
        assert_eq!(indexes(2), [0, 1, 7, 16, 6]);
        assert_eq!(indexes(15)[14..], [14, 16, 17, 15]);
    }
}
