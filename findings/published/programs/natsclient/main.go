// Command natsclient uses one JetStream stream at the server of its own machine:
//
//	natsclient create     creates the stream, with three replicas
//	natsclient add VALUE  publishes a value, and waits for the acknowledgement
//	natsclient read       prints all values
package main

import (
	"errors"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/nats-io/nats.go"
)

const stream = "values"

func main() {
	log.SetFlags(0)
	if err := run(os.Args[1:]); err != nil {
		log.Fatal(err)
	}
}

func run(args []string) error {
	conn, err := nats.Connect(nats.DefaultURL, nats.NoReconnect())
	if err != nil {
		return err
	}
	defer conn.Close()
	js, err := conn.JetStream(nats.MaxWait(time.Second))
	if err != nil {
		return err
	}
	switch {
	case len(args) == 1 && args[0] == "create":
		_, err = js.AddStream(&nats.StreamConfig{Name: stream, Replicas: 3})
	case len(args) == 2 && args[0] == "add":
		_, err = js.Publish(stream, []byte(args[1]), nats.RetryAttempts(0))
	case len(args) == 1 && args[0] == "read":
		err = read(js)
	default:
		err = errors.New("usage: natsclient create | add VALUE | read")
	}
	return err
}

func read(js nats.JetStreamContext) error {
	info, err := js.StreamInfo(stream)
	if err != nil {
		return err
	}
	var values []string
	for seq := uint64(1); seq <= info.State.LastSeq; seq++ {
		message, err := js.GetMsg(stream, seq)
		if errors.Is(err, nats.ErrMsgNotFound) {
			continue
		}
		if err != nil {
			return err
		}
		values = append(values, string(message.Data))
	}
	fmt.Println(values)
	return nil
}
