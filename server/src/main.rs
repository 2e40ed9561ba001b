//! The program `flotilla`. See `flotilla --help`.

/// With mimalloc, a write takes a sixth less CPU time than with the allocator of glibc.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> std::process::ExitCode {
    flotilla::main()
}
