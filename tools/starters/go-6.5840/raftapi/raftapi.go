// Package raftapi has what a service and its Raft know of each other.
// If yours has other methods or fields, copy your own raftapi.go over this file.
package raftapi

type Raft interface {
	Start(command any) (index int, term int, isLeader bool)
	GetState() (term int, isLeader bool)
	Snapshot(index int, snapshot []byte)
	PersistBytes() int
}

// ApplyMsg is either a committed command or a snapshot. Literals without field names need this order.
type ApplyMsg struct {
	CommandValid                bool
	Command                     any
	CommandIndex                int
	SnapshotValid               bool
	Snapshot                    []byte
	SnapshotTerm, SnapshotIndex int
}
