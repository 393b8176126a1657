// Command mochi is the MQTT broker mochi-mqtt with its bbolt storage. SIGTERM closes it.
package main

import (
	"log"
	"os"
	"os/signal"
	"syscall"

	mqtt "github.com/mochi-mqtt/server/v2"
	"github.com/mochi-mqtt/server/v2/hooks/auth"
	"github.com/mochi-mqtt/server/v2/hooks/storage/bolt"
	"github.com/mochi-mqtt/server/v2/listeners"
)

func main() {
	stop := make(chan os.Signal, 1)
	signal.Notify(stop, syscall.SIGTERM)
	broker := mqtt.New(nil)
	check(broker.AddHook(new(auth.AllowHook), nil))
	check(broker.AddHook(new(bolt.Hook), &bolt.Options{Path: "broker.db"}))
	check(broker.AddListener(listeners.NewTCP(listeners.Config{ID: "tcp", Address: "localhost:1883"})))
	check(broker.Serve())
	<-stop
	check(broker.Close())
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
