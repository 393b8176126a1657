// Phone asks other phones questions over UDP, and answers theirs. It knows nothing of peerlab.
//
//	phone NAME
//
// On port 8080, POST /call/ADDRESS sends its body as a question, and returns the answer:
//
//	hello                 who is there?
//	where NAME            from which address did NAME last call you?
//	relay NAME QUESTION   ask NAME for me
package main

import (
	"encoding/json"
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
	"time"
)

// packet is a question, or the answer with the same ID.
type packet struct {
	ID                     uint64
	From, Question, Answer string
}

// phone has one socket for everything. A hole in a router leads only to the socket that made it.
type phone struct {
	name    string
	socket  net.PacketConn
	callers sync.Map // a name → the address that its last question came from
	waiting sync.Map // an ID → the channel for its answer
}

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: phone NAME")
	}
	socket, err := net.ListenPacket("udp4", ":4000")
	if err != nil {
		log.Fatal(err)
	}
	p := &phone{name: os.Args[1], socket: socket}
	go p.listen()

	http.HandleFunc("GET /ready", func(http.ResponseWriter, *http.Request) {})
	http.HandleFunc("POST /call/{address}", func(w http.ResponseWriter, r *http.Request) {
		question, _ := io.ReadAll(r.Body)
		answer, err := p.call(r.PathValue("address"), string(question))
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadGateway)
			return
		}
		fmt.Fprint(w, answer)
	})
	log.Fatal(http.ListenAndServe("localhost:8080", nil))
}

// call repeats a question until it is answered, for at most 3 s.
func (p *phone) call(address, question string) (string, error) {
	to, err := net.ResolveUDPAddr("udp4", address)
	if err != nil {
		return "", err
	}
	id, answers := rand.Uint64(), make(chan string, 1)
	p.waiting.Store(id, answers)
	defer p.waiting.Delete(id)
	for range 12 {
		p.send(to, packet{ID: id, From: p.name, Question: question})
		select {
		case answer := <-answers:
			return answer, nil
		case <-time.After(250 * time.Millisecond):
		}
	}
	return "", fmt.Errorf("no answer from %s", address)
}

// listen answers questions, and hands answers to the calls that wait for them.
func (p *phone) listen() {
	buffer := make([]byte, 1500)
	for {
		n, from, err := p.socket.ReadFrom(buffer)
		if err != nil {
			log.Fatal(err)
		}
		var in packet
		if json.Unmarshal(buffer[:n], &in) != nil {
			continue
		}
		if in.Answer == "" {
			p.callers.Store(in.From, from.String()) // the caller's router, if it has one
			go func() { p.send(from, packet{ID: in.ID, Answer: p.answer(in.Question)}) }()
		} else if answers, ok := p.waiting.LoadAndDelete(in.ID); ok {
			answers.(chan string) <- in.Answer
		}
	}
}

func (p *phone) answer(question string) string {
	verb, rest, _ := strings.Cut(question, " ")
	name, rest, _ := strings.Cut(rest, " ")
	address, known := p.callers.Load(name)
	switch {
	case verb == "hello":
		return "this is " + p.name
	case verb != "where" && verb != "relay":
		return "say hello, where or relay"
	case !known:
		return name + " has not called me"
	case verb == "where":
		return address.(string)
	}
	answer, err := p.call(address.(string), rest)
	if err != nil {
		return err.Error()
	}
	return answer
}

// send ignores errors, because UDP may lose any packet anyway.
func (p *phone) send(to net.Addr, out packet) {
	data, _ := json.Marshal(out)
	_, _ = p.socket.WriteTo(data, to)
}
