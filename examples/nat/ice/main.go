// Ice is an agent of pion/ice, or a STUN and TURN server for agents. It knows nothing of peerlab.
//
//	ice IP
//
// IP is the address of this machine. On port 8080, it takes these requests:
//
//	POST /serve            be the server, on port 3478
//	POST /gather           ask the server in the body, such as stun:carol:3478, and return an offer
//	POST /dial, /accept    connect to the agent whose offer is in the body, and return the path
//	POST /send, /receive   send the body to that agent, or return its next packet
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"sync"

	"github.com/pion/turn/v5"
)

// The server accepts every user with this password.
const realm, password = "lab", "secret"

func main() {
	if len(os.Args) != 2 || net.ParseIP(os.Args[1]) == nil {
		log.Fatal("usage: ice IP")
	}
	a := new(agent)
	http.HandleFunc("GET /ready", func(http.ResponseWriter, *http.Request) {})
	handle("/serve", func(context.Context, string) (string, error) { return "", serve(os.Args[1]) })
	handle("/gather", a.gather)
	handle("/dial", a.dial)
	handle("/accept", a.accept)
	handle("/send", a.send)
	handle("/receive", a.receive)
	log.Fatal(http.ListenAndServe("localhost:8080", nil))
}

// busy serializes the requests.
var busy sync.Mutex

func handle(path string, do func(ctx context.Context, body string) (string, error)) {
	http.HandleFunc("POST "+path, func(w http.ResponseWriter, r *http.Request) {
		busy.Lock()
		defer busy.Unlock()
		ctx, cancel := context.WithTimeout(r.Context(), patience)
		defer cancel()
		body, _ := io.ReadAll(r.Body)
		answer, err := do(ctx, string(body))
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		fmt.Fprint(w, answer)
	})
}

// serve starts a TURN server, which also answers STUN.
func serve(ip string) error {
	socket, err := net.ListenPacket("udp4", ip+":3478")
	if err != nil {
		return err
	}
	_, err = turn.NewServer(turn.ServerConfig{
		Realm: realm,
		AuthHandler: func(r *turn.RequestAttributes) (string, []byte, bool) {
			return r.Username, turn.GenerateAuthKey(r.Username, realm, password), true
		},
		PacketConnConfigs: []turn.PacketConnConfig{{
			PacketConn:            socket,
			RelayAddressGenerator: &turn.RelayAddressGeneratorStatic{RelayAddress: net.ParseIP(ip), Address: ip},
		}},
	})
	return err
}
