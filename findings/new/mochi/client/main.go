// Command client talks to the MQTT broker of its own machine:
//
//	client ping
//	client put TOPIC VALUE  publishes a retained message, and waits for its acknowledgement
//	client get TOPIC        waits for the retained message, and prints it
package main

import (
	"crypto/rand"
	"fmt"
	"log"
	"os"

	paho "github.com/eclipse/paho.mqtt.golang"
)

func main() {
	client := paho.NewClient(paho.NewClientOptions().AddBroker("tcp://localhost:1883").SetClientID(rand.Text()))
	await(client.Connect())
	defer client.Disconnect(10)
	switch os.Args[1] {
	case "put":
		await(client.Publish(os.Args[2], 1, true, os.Args[3]))
	case "get":
		retained := make(chan []byte, 1)
		await(client.Subscribe(os.Args[2], 0, func(_ paho.Client, m paho.Message) { retained <- m.Payload() }))
		fmt.Printf("%s\n", <-retained)
	}
}

func await(t paho.Token) {
	if t.Wait(); t.Error() != nil {
		log.Fatal(t.Error())
	}
}
