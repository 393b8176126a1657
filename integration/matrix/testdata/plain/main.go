// Plain is a node with a probe. With the arguments "ADDRESS ALICE,BOB [BOOTSTRAP]", it is an HTTP
// server. With "echo WORDS", it prints the words.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
	"time"

	"peerlab.example/peerlab/integration/matrix/testdata/probe"
)

func main() {
	p := &probe.Probe{Dir: ".", Now: time.Now, Colour: os.Getenv("COLOUR")}
	if len(os.Args) > 1 && os.Args[1] == "echo" {
		fmt.Println(strings.Join(os.Args[2:], " "))
		return
	}
	if len(os.Args) > 1 {
		log.Fatal(serve(p))
	}
	n := &node{probe: p}
	p.Tell = n.tell
	for in := json.NewDecoder(os.Stdin); ; {
		var m message
		if in.Decode(&m) != nil {
			return
		}
		go n.answer(m)
	}
}

func serve(p *probe.Probe) error {
	bob := strings.Split(os.Args[2], ",")[1]
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	p.Tell = func(ctx context.Context, text string) error {
		r, _ := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+bob+"/hello", strings.NewReader(text))
		answer, err := client.Do(r)
		if err != nil {
			return err
		}
		return answer.Body.Close()
	}
	return http.ListenAndServe(os.Args[1], http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var result string
		var err error
		switch request := r.URL.Path[1:]; request {
		case "hello":
			_, err = io.Copy(io.Discard, r.Body)
		case "bootstrap":
			var c net.Conn
			if c, err = net.Dial("tcp", os.Args[3]); err == nil {
				err = c.Close()
			}
		default:
			result, err = p.Call(r.Context(), request)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
		_, _ = io.WriteString(w, result)
	}))
}

type message struct {
	Src  string         `json:"src"`
	Dest string         `json:"dest"`
	Body map[string]any `json:"body"`
}

type node struct {
	probe   *probe.Probe
	waiting sync.Map // a channel for each message to bob without an answer, by its word
	writing sync.Mutex
}

func (n *node) send(m message) {
	n.writing.Lock()
	defer n.writing.Unlock()
	if err := json.NewEncoder(os.Stdout).Encode(m); err != nil {
		log.Fatal(err)
	}
}

func (n *node) tell(ctx context.Context, text string) error {
	word, answered := time.Now().String()+text, make(chan struct{})
	n.waiting.Store(word, answered)
	n.send(message{"alice", "bob", map[string]any{"type": "echo", "echo": word}})
	select {
	case <-answered:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (n *node) answer(m message) {
	request := m.Body["type"].(string)
	body := map[string]any{"type": request + "_ok", "in_reply_to": m.Body["msg_id"]}
	switch request {
	case "init":
	case "echo":
		body["echo"] = m.Body["echo"]
	case "echo_ok":
		if answered, ok := n.waiting.LoadAndDelete(m.Body["echo"]); ok {
			close(answered.(chan struct{}))
		}
		return
	default:
		if result, err := n.probe.Call(context.Background(), request); err != nil {
			body["type"], body["code"], body["text"] = "error", 13, err.Error()
		} else if result != "" {
			body["value"] = result
		}
	}
	n.send(message{m.Dest, m.Src, body})
}
