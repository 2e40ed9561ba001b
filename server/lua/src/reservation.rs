//! A range of addresses that is reserved without access, and becomes writable from one end.
//!
//! Only the writable part counts against `ulimit -d`, strict overcommit and the commit limit of
//! Windows.
#![allow(unsafe_code)]

use std::io;

pub struct Reservation {
    start: *mut u8,
    len: usize,
}

impl Reservation {
    pub fn new(len: usize) -> io::Result<Reservation> {
        let start = system::reserve(len)?.cast();
        Ok(Reservation { start, len })
    }

    pub fn start(&self) -> *mut u8 {
        self.start
    }

    /// Makes `len` bytes writable. `from` is a multiple of the size of a page.
    pub fn make_writable(&self, from: *mut u8, len: usize) -> io::Result<()> {
        assert!(self.start <= from && from.addr() + len <= self.start.addr() + self.len);
        // SAFETY: the range is a part of this reservation, and loses no access and no contents.
        unsafe { system::commit(from.cast(), len) }
    }
}

impl Drop for Reservation {
    fn drop(&mut self) {
        // SAFETY: this is the whole range of `reserve`, and its owner is gone.
        unsafe { system::release(self.start.cast(), self.len) };
    }
}

#[cfg(unix)]
mod system {
    use rustix::mm::{MapFlags, MprotectFlags, ProtFlags, mmap_anonymous, mprotect, munmap};
    use std::ffi::c_void;
    use std::{io, ptr};

    pub fn reserve(len: usize) -> io::Result<*mut c_void> {
        // SAFETY: the system chooses a free range.
        Ok(unsafe { mmap_anonymous(ptr::null_mut(), len, ProtFlags::empty(), MapFlags::PRIVATE) }?)
    }

    pub unsafe fn commit(from: *mut c_void, len: usize) -> io::Result<()> {
        // SAFETY: the caller owns the range.
        Ok(unsafe { mprotect(from, len, MprotectFlags::READ | MprotectFlags::WRITE) }?)
    }

    pub unsafe fn release(start: *mut c_void, len: usize) {
        // SAFETY: the caller owns the range.
        let _ = unsafe { munmap(start, len) };
    }
}

#[cfg(windows)]
mod system {
    use std::ffi::c_void;
    use std::{io, ptr};
    use windows_sys::Win32::System::Memory::{
        MEM_COMMIT, MEM_RELEASE, MEM_RESERVE, PAGE_NOACCESS, PAGE_READWRITE, VirtualAlloc,
        VirtualFree,
    };

    fn checked(address: *mut c_void) -> io::Result<*mut c_void> {
        if address.is_null() {
            Err(io::Error::last_os_error())
        } else {
            Ok(address)
        }
    }

    pub fn reserve(len: usize) -> io::Result<*mut c_void> {
        // SAFETY: the system chooses a free range.
        checked(unsafe { VirtualAlloc(ptr::null(), len, MEM_RESERVE, PAGE_NOACCESS) })
    }

    pub unsafe fn commit(from: *mut c_void, len: usize) -> io::Result<()> {
        // SAFETY: the caller owns the range.
        checked(unsafe { VirtualAlloc(from, len, MEM_COMMIT, PAGE_READWRITE) }).map(drop)
    }

    pub unsafe fn release(start: *mut c_void, _: usize) {
        // SAFETY: the caller owns the range. `MEM_RELEASE` frees all of it, and demands the
        // length 0.
        unsafe { VirtualFree(start, 0, MEM_RELEASE) };
    }
}
