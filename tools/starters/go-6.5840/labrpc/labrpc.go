// Package labrpc is the end of a connection to another server. main.go supplies its network.
package labrpc

type ClientEnd struct {
	Send func(method string, args, reply any) bool
}

// Call waits for the reply. It returns false if the request or the reply is lost.
func (end *ClientEnd) Call(method string, args, reply any) bool {
	return end.Send(method, args, reply)
}
