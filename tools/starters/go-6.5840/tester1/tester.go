// Package tester has the storage that survives a crash.
package tester

import (
	"bytes"
	"fmt"
	"sync"
	"time"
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

// Annotate adds a note to the step. Notes have no duration and no color.
func Annotate(tag, title, details string) { fmt.Println(tag, title, details) }

func AnnotatePointColor(tag, title, details, _ string)      { Annotate(tag, title, details) }
func AnnotateContinuous(tag, title, details string)         { Annotate(tag, title, details) }
func AnnotateContinuousColor(tag, title, details, _ string) { Annotate(tag, title, details) }
func AnnotateContinuousEnd(tag string)                      { fmt.Println(tag, "ends") }
func GetAnnotateTimestamp() int64                           { return time.Now().UnixNano() }

func AnnotateInterval(tag string, _ int64, title, details string) { Annotate(tag, title, details) }

func AnnotateIntervalColor(tag string, _ int64, title, details, _ string) {
	Annotate(tag, title, details)
}
