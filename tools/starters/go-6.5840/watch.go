package main

// This file says why a step does not end. It runs on the real clock.

import (
	"fmt"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"time"
)

// A step is looked at after 2 s, well before test-raft stops waiting for it.
const (
	watchInterval = 100 * time.Millisecond
	ticksForStep  = 20
)

// ticksInStep is 0 between two steps.
var ticksInStep atomic.Int64

var (
	stateInStack = regexp.MustCompile(`^goroutine \d+ \[([^,(\]]+)`)
	raftInStack  = regexp.MustCompile(`(?m)^6\.5840/raft\.(?:\(.*?\)\.)?(.*)\(.*\n\t.*/(.*:\d+)`)
)

func watch() {
	for {
		time.Sleep(watchInterval)
		ticks := ticksInStep.Load()
		if ticks == 0 || !ticksInStep.CompareAndSwap(ticks, ticks+1) || ticks < ticksForStep {
			continue
		}
		if cause, places := causeOfHang(); cause != "" {
			fmt.Printf("\n%s\n{\"done\":true,\"hangs\":%q}\n", strings.Join(places, "\n"), cause)
			return
		}
	}
}

// causeOfHang also returns what the Raft's goroutines do, and in which lines.
func causeOfHang() (cause string, places []string) {
	stacks := make([]byte, 1<<20)
	stacks = stacks[:runtime.Stack(stacks, true)]
	for stack := range strings.SplitSeq(string(stacks), "\n\n") {
		state, place := stateInStack.FindStringSubmatch(stack), raftInStack.FindStringSubmatch(stack)
		if state == nil {
			continue
		}
		does := "waits (" + strings.TrimSpace(state[1]) + ")"
		switch {
		case strings.Contains(state[1], "Mutex"):
			does = "waits for a lock"
			if cause == "" {
				cause = "A goroutine holds a lock while it sleeps or waits, or never unlocks it. " +
					"The fake clock stands still while another waits for that lock, so unlock before each Sleep, Call and send on a channel."
			}
		case place != nil && (state[1] == "runnable" || state[1] == "syscall"):
			does = "runs"
			cause = "A goroutine loops without waiting. " +
				"The fake clock stands still until all goroutines wait, so let each loop sleep for some milliseconds, or wait for a channel or a sync.Cond."
		case strings.HasPrefix(state[1], "sleep"):
			does = "sleeps"
		case strings.Contains(stack, "(*server).call("):
			does = "waits for a reply"
		}
		if place != nil {
			places = append(places, fmt.Sprintf("%s: %s %s", place[2], place[1], does))
		}
	}
	slices.Sort(places)
	return cause, slices.Compact(places)
}
