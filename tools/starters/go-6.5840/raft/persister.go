// Copy your raft.go into this folder, with the files that it needs, such as util.go.
// Leave out the lab's tests, and its config.go, persister.go and server.go.

package raft

import tester "6.5840/tester1"

// Persister is for the years in which the lab had this type in the package raft.
type Persister = tester.Persister
