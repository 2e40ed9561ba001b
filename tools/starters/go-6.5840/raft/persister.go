// Copy your raft.go into this folder, with the files that it needs, such as util.go.
// Leave out the lab's tests, and its config.go, persister.go, proxy.go, server.go and test.go.

package raft

import tester "6.5840/tester1"

// Persister is for the years in which the lab had this type in the package raft.
// Solutions of those years may read its fields directly.
type Persister struct {
	*tester.Persister
	raftstate, snapshot []byte
}

func WrapPersister(p *tester.Persister) *Persister {
	return &Persister{p, p.ReadRaftState(), p.ReadSnapshot()}
}

func (p *Persister) Save(state, snapshot []byte) {
	p.raftstate, p.snapshot = state, snapshot
	p.Persister.Save(state, snapshot)
}

// The lab had these two before it had Save.
func (p *Persister) SaveRaftState(state []byte)                  { p.Save(state, p.ReadSnapshot()) }
func (p *Persister) SaveStateAndSnapshot(state, snapshot []byte) { p.Save(state, snapshot) }
