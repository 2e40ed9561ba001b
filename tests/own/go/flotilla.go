package raft

func (rf *Raft) LogAfterSnapshot() (index, term int, entries any) {
	return rf.base, rf.log[0].Term, rf.log[1:]
}
