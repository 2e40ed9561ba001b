// Package tester has the storage that survives a crash.
package tester

import (
	"bytes"
	"fmt"
	"sync"
)

type Persister struct {
	mu              sync.Mutex
	state, snapshot []byte
}

func (p *Persister) Save(state, snapshot []byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.state, p.snapshot = bytes.Clone(state), bytes.Clone(snapshot)
}

func (p *Persister) read(field *[]byte) []byte {
	p.mu.Lock()
	defer p.mu.Unlock()
	// As in the lab, the result is never nil.
	return append([]byte{}, *field...)
}

func (p *Persister) ReadRaftState() []byte { return p.read(&p.state) }
func (p *Persister) ReadSnapshot() []byte  { return p.read(&p.snapshot) }
func (p *Persister) RaftStateSize() int    { return len(p.ReadRaftState()) }
func (p *Persister) SnapshotSize() int     { return len(p.ReadSnapshot()) }

// Annotate adds a note to the step.
func Annotate(tag, title, details string) { fmt.Println(tag, title, details) }
