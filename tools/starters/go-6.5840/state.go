package main

// This file finds the state of figure 2 in your Raft, by the names of its fields. If test-raft says
// that a check lacks a field, add your name for it here.

import (
	"reflect"
	"slices"
	"strings"
)

var (
	voteNames    = []string{"votedFor", "voteFor"}
	logNames     = []string{"log", "logs", "entries", "logEntries"}
	commitNames  = []string{"commitIndex", "commitIdx"}
	matchNames   = []string{"matchIndex", "matchIdx"}
	roleNames    = []string{"state", "role"}
	termNames    = []string{"term"}
	commandNames = []string{"command", "cmd", "entry"}
)

// compacting is a Raft that gets asked for snapshots. Only you know where your log begins after one,
// so add a method like this in a file of your own, such as raft/flotilla.go:
//
//	func (rf *Raft) LogAfterSnapshot() (index, term int, entries any) {
//		return rf.lastIncludedIndex, rf.lastIncludedTerm, rf.log[1:]
//	}
//
// It needs no lock: it is called while all goroutines wait. Don't add it if your CommandIndex differs
// from the index in the log.
type compacting interface {
	LogAfterSnapshot() (index, term int, entries any)
	Snapshot(index int, snapshot []byte)
}

func (s *server) state() map[string]any {
	term, leads := s.raft.GetState()
	state := map[string]any{"term": term, "role": "follower"}
	raft := reflect.ValueOf(s.raft)
	if vote, ok := number(field(raft, voteNames)); ok {
		state["vote"] = nil
		// In term 0, a vote of 0 is a field that was never set.
		if term > 0 && 0 <= vote && vote < len(s.names) {
			state["vote"] = s.names[vote]
		}
	}
	if role := field(raft, roleNames); leads {
		state["role"] = "leader"
	} else if role.Kind() == reflect.String && strings.EqualFold(role.String(), "candidate") {
		state["role"] = "candidate"
	}
	// A log without an unused entry 0 counts from 0, and its indexes would mislead the checks.
	if !s.addLog(state, raft) {
		return state
	}
	if commit, ok := number(field(raft, commitNames)); ok {
		state["commit"] = max(commit, 0)
	}
	if match := field(raft, matchNames); leads && match.Kind() == reflect.Slice && match.Len() == len(s.names) {
		matched := map[string]int{}
		base, _ := state["base"].([2]int)
		for i, name := range s.names {
			matched[name] = 0
			// Some leaders begin with the snapshot's index, which is harmless because it is committed.
			if index, _ := number(match.Index(i)); index > base[0] {
				matched[name] = index
			}
		}
		state["match"] = matched
	}
	return state
}

// addLog returns false if it can't tell which index each entry has.
func (s *server) addLog(state map[string]any, raft reflect.Value) bool {
	if compacting, ok := s.raft.(compacting); ok {
		index, term, all := compacting.LogAfterSnapshot()
		log, ok := entries(reflect.ValueOf(all))
		if ok {
			state["base"], state["log"] = [2]int{index, max(term, 0)}, log
		}
		return ok
	}
	log, ok := entries(field(raft, logNames))
	if !ok || len(log) == 0 || log[0][0] != 0 {
		return false
	}
	state["log"] = log[1:]
	return true
}

// entries has a term and a command for each entry.
func entries(log reflect.Value) (all [][]any, ok bool) {
	if log.Kind() != reflect.Slice {
		return nil, false
	}
	// In JSON, nil would mean that the log is unchanged.
	all = [][]any{}
	for i := range log.Len() {
		term, hasTerm := number(field(log.Index(i), termNames))
		given := field(log.Index(i), commandNames)
		if !hasTerm || given.Kind() != reflect.Interface {
			return nil, false
		}
		all = append(all, []any{max(term, 0), command(given)})
	}
	return all, true
}

// command is nil for an entry that Raft has added itself, because only strings are proposed.
func command(given reflect.Value) any {
	if given.Elem().Kind() == reflect.String {
		return given.Elem().String()
	}
	return nil
}

// renumber gives applied commands their indexes in the log, if the Raft hides its empty entries from
// the service and counts only commands.
func renumber(applied, log [][]any) {
	var indexes []int
	for i, entry := range log {
		if entry[1] != nil {
			indexes = append(indexes, i+1)
		}
	}
	for _, one := range applied {
		if n := one[0].(int) - 1; len(one) == 2 && n < len(indexes) && log[indexes[n]-1][1] == one[1] {
			one[0] = indexes[n]
		}
	}
}

// field ignores case, and also looks into embedded structs. The result is invalid if there is none.
func field(value reflect.Value, names []string) reflect.Value {
	if value = reflect.Indirect(value); value.Kind() != reflect.Struct {
		return reflect.Value{}
	}
	return value.FieldByNameFunc(func(name string) bool {
		return slices.ContainsFunc(names, func(known string) bool { return strings.EqualFold(known, name) })
	})
}

func number(value reflect.Value) (int, bool) {
	switch {
	case value.CanInt():
		return int(value.Int()), true
	case value.CanUint():
		return int(value.Uint()), true
	}
	return 0, false
}
