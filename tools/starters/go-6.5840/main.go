// This program is one server for `flotilla-tools test-raft`. It runs the Raft in the folder raft:
//
//	go build -o server . && flotilla-tools test-raft -- ./server
//
// Goroutines and timers run on the fake clock of testing/synctest. A step ends when all of them wait
// for a timer, a channel, a sync.Cond or a reply. Waiting for a mutex does not count, so a server
// that sleeps or makes a call while it holds its lock can hang. watch.go then says where.
//
//go:debug randseednop=0
package main

import (
	"bytes"
	"encoding/base64"
	"encoding/gob"
	"encoding/json"
	"fmt"
	"math/rand"
	"os"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"6.5840/labrpc"
	"6.5840/raft"
	tester "6.5840/tester1"
)

const (
	callTimeout      = 2 * time.Second
	snapshotInterval = 5 // entries
)

type input struct {
	Do, Node, From, Command string
	Now                     int64
	Random                  float64
	Nodes                   []string
	Stored                  stored
	Body                    body
}

type stored struct{ State, Snapshot []byte }

// body is a request or a reply.
type body struct {
	Type    string `json:"type"`
	Call    string `json:"call"`
	IsReply bool   `json:"reply,omitempty"`
	Gob     []byte `json:"gob"`
}

type message struct {
	To   string `json:"to"`
	Kind string `json:"kind,omitempty"`
	Body body   `json:"body"`
	// Show is for people. The receiver reads the body's Gob.
	Show map[string]any `json:"show"`
}

// anyRaft has the methods that the lab has had in all years.
type anyRaft interface {
	Start(command any) (index int, term int, isLeader bool)
	GetState() (term int, isLeader bool)
}

// advice is what test-raft adds to its report on these occasions.
var advice = map[string]string{
	"failure":   "In your Raft and its messages, n1 is server 0, n2 is server 1, and so on.",
	"snapshots": "The adapter calls Snapshot only if your Raft has the method LogAfterSnapshot, which state.go explains.",
	"difference": "Use the functions of math/rand, or seed your own generator within Make: init and package variables see the real clock, " +
		"and crypto/rand and math/rand/v2 have no seed. Go also orders maps, and goroutines that wake together, at random.",
}

type server struct {
	raft      anyRaft
	names     []string
	persister *tester.Persister
	stored    stored
	startedAt int64
	// The time at which the input's `now` is 0.
	epoch time.Time

	mu      sync.Mutex
	calls   map[string]int
	waiting map[string]chan []byte
	outbox  []message
	applied [][]any
}

func main() {
	runtime.GOMAXPROCS(1)
	go watch()
	// synctest works only within a test.
	test := testing.InternalTest{Name: "Server", F: func(t *testing.T) { synctest.Test(t, serve) }}
	testing.Main(func(_, _ string) (bool, error) { return true, nil }, []testing.InternalTest{test}, nil, nil)
}

func serve(*testing.T) {
	var s *server
	for lines := json.NewDecoder(os.Stdin); ; {
		var in input
		if lines.Decode(&in) != nil {
			os.Exit(0)
		}
		ticksInStep.Store(1)
		rand.Seed(int64(in.Random * 1e9))
		if in.Do == "start" {
			s = start(in)
		}
		time.Sleep(time.Until(s.epoch.Add(time.Duration(in.Now) * time.Millisecond)))
		synctest.Wait()
		switch in.Do {
		case "receive":
			go s.receive(in.From, in.Body)
		case "propose":
			go s.raft.Start(in.Command)
		}
		synctest.Wait()
		answer := s.answer()
		if in.Do == "start" {
			answer["network"], answer["advice"] = "no-copies", advice
		}
		line, err := json.Marshal(answer)
		check(err)
		ticksInStep.Store(0)
		// The Raft's own output may lack its last newline.
		fmt.Printf("\n%s\n", line)
	}
}

func start(in input) *server {
	// Servers that seed their own generator with the time must not all get the same one.
	time.Sleep(time.Duration(rand.Int63n(int64(time.Hour))))
	s := &server{
		names:     in.Nodes,
		persister: &tester.Persister{},
		stored:    in.Stored,
		startedAt: in.Now,
		epoch:     time.Now().Add(-time.Duration(in.Now) * time.Millisecond),
		calls:     map[string]int{},
		waiting:   map[string]chan []byte{},
	}
	s.persister.Save(in.Stored.State, in.Stored.Snapshot)
	var peers []*labrpc.ClientEnd
	for _, name := range in.Nodes {
		send := func(method string, args, reply any) bool { return s.call(name, method, args, reply) }
		peers = append(peers, &labrpc.ClientEnd{Send: send})
	}
	// By reflection, because ApplyMsg and Persister have been in different packages over the years.
	construct := reflect.ValueOf(raft.Make)
	persister := reflect.ValueOf(s.persister)
	if construct.Type().In(2) != persister.Type() {
		persister = reflect.ValueOf(raft.WrapPersister(s.persister))
	}
	applyCh := reflect.MakeChan(reflect.ChanOf(reflect.BothDir, construct.Type().In(3).Elem()), 0)
	made := make(chan struct{})
	go s.apply(applyCh, made)
	me := slices.Index(in.Nodes, in.Node)
	fmt.Printf("%s is server %d\n", in.Node, me)
	arguments := []reflect.Value{reflect.ValueOf(peers), reflect.ValueOf(me), persister, applyCh}
	s.raft = construct.Call(arguments)[0].Interface().(anyRaft)
	close(made)
	return s
}

// apply is the service: it reports what Raft has committed, and asks for snapshots.
func (s *server) apply(applyCh reflect.Value, made chan struct{}) {
	for {
		msg, isOpen := applyCh.Recv()
		if !isOpen {
			return
		}
		if valid := msg.FieldByName("CommandValid"); !valid.IsValid() || valid.Bool() {
			index, _ := number(field(msg, []string{"CommandIndex", "Index"}))
			s.report(index, command(msg.FieldByName("Command")))
			if index > 0 && index%snapshotInterval == 0 {
				<-made
				if compacting, ok := s.raft.(compacting); ok {
					compacting.Snapshot(index, fmt.Appendf(nil, "up to entry %d", index))
				}
			}
		} else if valid := msg.FieldByName("SnapshotValid"); valid.IsValid() && valid.Bool() {
			<-made
			index, _ := number(msg.FieldByName("SnapshotIndex"))
			term, _ := number(msg.FieldByName("SnapshotTerm"))
			// In 2021 and 2022, the service asked Raft before it installed a snapshot.
			asked, ok := s.raft.(interface{ CondInstallSnapshot(int, int, []byte) bool })
			if !ok || asked.CondInstallSnapshot(term, index, msg.FieldByName("Snapshot").Bytes()) {
				s.report(index)
			}
		}
	}
}

// report notes an applied entry, or a snapshot if there is no command. Some Rafts apply the unused entry 0.
func (s *server) report(index int, command ...any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if index > 0 {
		s.applied = append(s.applied, append([]any{index}, command...))
	}
}

func (s *server) call(to, method string, args, reply any) bool {
	replies := make(chan []byte, 1)
	s.mu.Lock()
	// Each receiver has its own count, because the goroutines for them run in any order.
	s.calls[to]++
	// With the time, so that a reply from before a crash finds no call.
	call := fmt.Sprintf("%s.%d.%d", to, s.startedAt, s.calls[to])
	s.waiting[call] = replies
	s.mu.Unlock()
	s.send(to, body{Type: method[strings.LastIndex(method, ".")+1:], Call: call}, args)
	select {
	case encoded := <-replies:
		check(gob.NewDecoder(bytes.NewReader(encoded)).Decode(reply))
		return true
	case <-time.After(callTimeout):
		return false
	}
}

func (s *server) receive(from string, got body) {
	if got.IsReply {
		s.mu.Lock()
		defer s.mu.Unlock()
		if replies, ok := s.waiting[got.Call]; ok {
			delete(s.waiting, got.Call)
			replies <- got.Gob
		}
		return
	}
	handler := reflect.ValueOf(s.raft).MethodByName(got.Type)
	if !handler.IsValid() {
		panic("Raft has no exported method " + got.Type)
	}
	args, reply := reflect.New(handler.Type().In(0)), reflect.New(handler.Type().In(1).Elem())
	check(gob.NewDecoder(bytes.NewReader(got.Gob)).DecodeValue(args))
	handler.Call([]reflect.Value{args.Elem(), reply})
	s.send(from, body{Type: got.Type, Call: got.Call, IsReply: true}, reply.Interface())
}

var kinds = map[string][2]string{
	"RequestVote":     {"voteRequest", "voteResponse"},
	"AppendEntries":   {"append", "appendResponse"},
	"InstallSnapshot": {"snapshot", "snapshotResponse"},
}

func (s *server) send(to string, sent body, value any) {
	var encoded bytes.Buffer
	check(gob.NewEncoder(&encoded).Encode(value))
	sent.Gob = encoded.Bytes()
	// As JSON, which shows what pointers point to.
	text, _ := json.Marshal(value)
	// JSON has bytes in Base64, but this service's snapshots are text.
	snapshot := s.persister.ReadSnapshot()
	text = bytes.ReplaceAll(text, base64.StdEncoding.AppendEncode(nil, snapshot), snapshot)
	kind, part := kinds[sent.Type][0], "args"
	if sent.IsReply {
		kind, part = kinds[sent.Type][1], "reply"
	}
	show := map[string]any{"type": sent.Type, part: strings.ReplaceAll(string(text), `"`, "")}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.outbox = append(s.outbox, message{to, kind, sent, show})
}

func (s *server) answer() map[string]any {
	answer := s.state()
	s.mu.Lock()
	defer s.mu.Unlock()
	slices.SortStableFunc(s.outbox, func(a, b message) int { return strings.Compare(a.To, b.To) })
	if log, ok := answer["log"].([][]any); ok && answer["base"] == nil {
		renumber(s.applied, log)
	}
	answer["done"] = true
	answer["send"], answer["apply"] = s.outbox, s.applied
	s.outbox, s.applied = nil, nil
	now := stored{s.persister.ReadRaftState(), s.persister.ReadSnapshot()}
	if !bytes.Equal(now.State, s.stored.State) || !bytes.Equal(now.Snapshot, s.stored.Snapshot) {
		answer["store"], s.stored = now, now
	}
	return answer
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}
