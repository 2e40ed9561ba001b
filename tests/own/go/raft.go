// A Raft with goroutines, timers and blocking calls, for the adapter of `--new go-6.5840`.
package raft

import (
	"bytes"
	"fmt"
	"math/rand"
	"slices"
	"sync"
	"time"

	"6.5840/labgob"
	"6.5840/labrpc"
	"6.5840/raftapi"
	tester "6.5840/tester1"
)

type Entry struct {
	Term    int
	Command any
}

type Raft struct {
	mu        sync.Mutex
	committed *sync.Cond
	peers     []*labrpc.ClientEnd
	persister *tester.Persister
	me        int

	currentTerm, votedFor int
	// log[0] is the snapshot's last entry, and has the index base.
	log      []Entry
	base     int
	snapshot []byte

	state                    string
	deadline                 time.Time
	commitIndex, lastApplied int
	nextIndex, matchIndex    []int
}

type VoteArgs struct{ Term, Candidate, LastIndex, LastTerm int }

type AppendArgs struct {
	Term, PrevIndex, PrevTerm, Commit int
	Entries                           []Entry
}

type SnapshotArgs struct {
	Term, LastIndex, LastTerm int
	Data                      []byte
}

type Reply struct {
	Term, Next int
	Success    bool
}

func Make(peers []*labrpc.ClientEnd, me int, persister *tester.Persister, applyCh chan raftapi.ApplyMsg) raftapi.Raft {
	rf := &Raft{peers: peers, persister: persister, me: me, votedFor: -1, log: []Entry{{}}, state: "follower"}
	rf.committed = sync.NewCond(&rf.mu)
	if persister.RaftStateSize() > 0 {
		decoder := labgob.NewDecoder(bytes.NewReader(persister.ReadRaftState()))
		for _, field := range []any{&rf.currentTerm, &rf.votedFor, &rf.base, &rf.log} {
			decoder.Decode(field)
		}
		rf.snapshot, rf.commitIndex = persister.ReadSnapshot(), rf.base
	}
	rf.resetTimer()
	go rf.ticker()
	go rf.applier(applyCh)
	return rf
}

func (rf *Raft) persist() {
	var state bytes.Buffer
	encoder := labgob.NewEncoder(&state)
	for _, field := range []any{rf.currentTerm, rf.votedFor, rf.base, rf.log} {
		encoder.Encode(field)
	}
	rf.persister.Save(state.Bytes(), rf.snapshot)
}

func (rf *Raft) last() int            { return rf.base + len(rf.log) - 1 }
func (rf *Raft) termAt(index int) int { return rf.log[index-rf.base].Term }

func (rf *Raft) resetTimer() {
	rf.deadline = time.Now().Add(time.Duration(300+rand.Intn(300)) * time.Millisecond)
}

// isCurrent adopts a higher term first.
func (rf *Raft) isCurrent(term int) bool {
	if term > rf.currentTerm {
		if rf.state == "leader" {
			rf.resetTimer()
		}
		rf.currentTerm, rf.votedFor, rf.state = term, -1, "follower"
		rf.persist()
	}
	return term == rf.currentTerm
}

func (rf *Raft) GetState() (int, bool) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	return rf.currentTerm, rf.state == "leader"
}

func (rf *Raft) PersistBytes() int { return rf.persister.RaftStateSize() }

func (rf *Raft) Start(command any) (int, int, bool) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	if rf.state == "leader" {
		rf.log = append(rf.log, Entry{rf.currentTerm, command})
		rf.persist()
		rf.broadcast()
	}
	return rf.last(), rf.currentTerm, rf.state == "leader"
}

func (rf *Raft) Snapshot(index int, snapshot []byte) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	if index > rf.base {
		rf.log, rf.base, rf.snapshot = slices.Clone(rf.log[index-rf.base:]), index, snapshot
		rf.persist()
	}
}

func (rf *Raft) ticker() {
	for {
		time.Sleep(10 * time.Millisecond)
		rf.mu.Lock()
		if isDue := time.Now().After(rf.deadline); isDue && rf.state == "leader" {
			rf.broadcast()
		} else if isDue {
			rf.startElection()
		}
		rf.mu.Unlock()
	}
}

func (rf *Raft) applier(applyCh chan raftapi.ApplyMsg) {
	for {
		rf.mu.Lock()
		for rf.lastApplied >= rf.commitIndex {
			rf.committed.Wait()
		}
		msg := raftapi.ApplyMsg{SnapshotValid: true, SnapshotIndex: rf.base, SnapshotTerm: rf.log[0].Term, Snapshot: rf.snapshot}
		if next := rf.lastApplied + 1; next > rf.base {
			msg = raftapi.ApplyMsg{true, rf.log[next-rf.base].Command, next, false, nil, 0, 0}
		}
		rf.lastApplied = max(rf.lastApplied+1, rf.base)
		rf.mu.Unlock()
		applyCh <- msg
	}
}

func (rf *Raft) commit(index int) {
	rf.commitIndex = max(rf.commitIndex, index)
	rf.committed.Signal()
}

// call sends a request, and handles its reply under the lock, unless the term or the role has changed.
func (rf *Raft) call(peer int, method string, args any, handle func(Reply)) {
	term, state := rf.currentTerm, rf.state
	go func() {
		var reply Reply
		if rf.peers[peer].Call("Raft."+method, args, &reply) {
			rf.mu.Lock()
			defer rf.mu.Unlock()
			if rf.isCurrent(reply.Term) && rf.currentTerm == term && rf.state == state {
				handle(reply)
			}
		}
	}()
}

func (rf *Raft) startElection() {
	rf.currentTerm, rf.votedFor, rf.state = rf.currentTerm+1, rf.me, "candidate"
	rf.persist()
	rf.resetTimer()
	tester.AnnotateContinuous("role", "candidate", "")
	began := tester.GetAnnotateTimestamp()
	votes := 1
	for peer := range rf.peers {
		if peer == rf.me {
			continue
		}
		rf.call(peer, "RequestVote", &VoteArgs{rf.currentTerm, rf.me, rf.last(), rf.termAt(rf.last())}, func(reply Reply) {
			if reply.Success {
				votes++
			}
			if votes > len(rf.peers)/2 {
				tester.AnnotateInterval("election", began, "won", fmt.Sprint(raftapi.Raft(rf).PersistBytes(), " bytes"))
				rf.state, rf.matchIndex = "leader", make([]int, len(rf.peers))
				rf.nextIndex = slices.Repeat([]int{rf.last() + 1}, len(rf.peers))
				rf.broadcast()
			}
		})
	}
}

func (rf *Raft) RequestVote(args *VoteArgs, reply *Reply) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	isUpToDate := slices.Compare([]int{args.LastTerm, args.LastIndex}, []int{rf.termAt(rf.last()), rf.last()}) >= 0
	if rf.isCurrent(args.Term) && isUpToDate && (rf.votedFor == -1 || rf.votedFor == args.Candidate) {
		rf.votedFor, reply.Success = args.Candidate, true
		rf.persist()
		rf.resetTimer()
	}
	reply.Term = rf.currentTerm
}

func (rf *Raft) broadcast() {
	rf.deadline = time.Now().Add(100 * time.Millisecond)
	for peer := range rf.peers {
		if peer != rf.me {
			rf.replicate(peer)
		}
	}
}

func (rf *Raft) replicate(peer int) {
	prev, last := rf.nextIndex[peer]-1, rf.base
	method, args := "InstallSnapshot", any(&SnapshotArgs{rf.currentTerm, rf.base, rf.log[0].Term, rf.snapshot})
	if prev >= rf.base {
		entries := slices.Clone(rf.log[prev+1-rf.base:])
		method, args, last = "AppendEntries", &AppendArgs{rf.currentTerm, prev, rf.termAt(prev), rf.commitIndex, entries}, rf.last()
	}
	rf.call(peer, method, args, func(reply Reply) {
		if !reply.Success {
			rf.nextIndex[peer] = max(min(reply.Next, rf.nextIndex[peer]), rf.matchIndex[peer]+1)
			return
		}
		rf.matchIndex[peer], rf.matchIndex[rf.me] = max(rf.matchIndex[peer], last), rf.last()
		rf.nextIndex[peer] = rf.matchIndex[peer] + 1
		stored := slices.Sorted(slices.Values(rf.matchIndex))[len(rf.peers)/2]
		if stored > rf.commitIndex && rf.termAt(stored) == rf.currentTerm {
			rf.commit(stored)
		}
	})
}

func (rf *Raft) follows(term int, reply *Reply) bool {
	isCurrent := rf.isCurrent(term)
	if isCurrent {
		rf.state = "follower"
		rf.resetTimer()
	}
	reply.Term = rf.currentTerm
	return isCurrent
}

func (rf *Raft) AppendEntries(args *AppendArgs, reply *Reply) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	if !rf.follows(args.Term, reply) {
		return
	}
	if args.PrevIndex > rf.last() || (args.PrevIndex >= rf.base && rf.termAt(args.PrevIndex) != args.PrevTerm) {
		reply.Next = rf.commitIndex + 1
		return
	}
	for i, entry := range args.Entries {
		if index := args.PrevIndex + 1 + i; index > rf.last() || (index > rf.base && rf.termAt(index) != entry.Term) {
			rf.log = append(rf.log[:index-rf.base], entry)
			rf.persist()
		}
	}
	rf.commit(min(args.Commit, args.PrevIndex+len(args.Entries)))
	reply.Success = true
}

func (rf *Raft) InstallSnapshot(args *SnapshotArgs, reply *Reply) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	if reply.Success = rf.follows(args.Term, reply); !reply.Success || args.LastIndex <= rf.commitIndex {
		return
	}
	if args.LastIndex <= rf.last() && rf.termAt(args.LastIndex) == args.LastTerm {
		rf.log = rf.log[args.LastIndex-rf.base:]
	} else {
		rf.log = []Entry{{Term: args.LastTerm}}
	}
	rf.base, rf.snapshot = args.LastIndex, args.Data
	rf.persist()
	rf.commit(rf.base)
}
