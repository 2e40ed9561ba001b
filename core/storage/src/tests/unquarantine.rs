//! A start with the right cluster id restores what one with a wrong id has quarantined.

use super::cases::mistyped;
use super::server::{IDENTITY, RESTARTED, Server, indexes, recovered};
use crate::{Completeness, Identity, Recovered};
use flotilla_types::ClusterId;

const WRONG: Identity = Identity {
    cluster: ClusterId(8),
    ..RESTARTED
};

fn assert_whole(state: &Recovered, before: &Recovered) {
    assert_eq!(
        state.completeness,
        Completeness::Complete,
        "{:?}",
        state.report
    );
    assert_eq!(state.identity, IDENTITY);
    assert_eq!(
        (state.hard_state, state.commit),
        (before.hard_state, before.commit)
    );
    assert_eq!(
        (&state.snapshot, indexes(state)),
        (&before.snapshot, indexes(before))
    );
}

#[test]
fn a_crash_after_any_operation_of_either_start_loses_nothing() {
    let server = Server::with_history(IDENTITY);
    let before = recovered(&server.disk, RESTARTED);
    let wrong = recovered(&server.disk, WRONG).repairs;
    for done in 0..=wrong.len() {
        let mut disk = server.disk.clone();
        disk.execute(&wrong[..done]);
        let right = recovered(&disk, RESTARTED).repairs;
        for done in 0..=right.len() {
            let mut disk = disk.clone();
            disk.execute(&right[..done]);
            assert_whole(&recovered(&disk, RESTARTED), &before);
        }
    }
}

#[test]
fn the_mistake_can_be_made_twice() {
    let server = Server::with_history(IDENTITY);
    let before = recovered(&server.disk, RESTARTED);
    let server = mistyped(mistyped(mistyped(server).restarted()));
    let state = recovered(&server.disk, RESTARTED);
    assert_whole(&state, &before);
    let snapshot = state.snapshot_before_repairs().expect("it has one");
    assert!(snapshot.read(&server.disk, 0, 1).is_ok());
}

#[test]
fn a_server_that_never_stored_anything_is_new_again() {
    let mut server = Server::new(IDENTITY);
    server.write(&[]);
    let state = recovered(&mistyped(server).disk, RESTARTED);
    assert_eq!(
        (state.completeness, state.identity),
        (Completeness::Complete, IDENTITY)
    );
}
