// Command badger serves a set of values that it keeps in badger, with synced writes.
// PUT /VALUE adds a value, and GET / lists all values. SIGTERM closes the database.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"net/http"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/dgraph-io/badger/v4"
)

func main() {
	retry := flag.Bool("retry", false, "repeat Open if it fails on an empty log file")
	flag.Parse()
	stop := make(chan os.Signal, 1)
	signal.Notify(stop, syscall.SIGTERM)
	options := badger.DefaultOptions("data").WithSyncWrites(true)
	db, err := badger.Open(options)
	for *retry && err != nil && strings.Contains(err.Error(), "Create a new file") {
		db, err = badger.Open(options)
	}
	if err != nil {
		log.Fatal(err)
	}
	http.HandleFunc("PUT /{value}", func(w http.ResponseWriter, r *http.Request) {
		add := func(txn *badger.Txn) error { return txn.Set([]byte(r.PathValue("value")), nil) }
		if err := db.Update(add); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	})
	http.HandleFunc("GET /", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, keys(db)) })
	server := &http.Server{Addr: "localhost:8080"}
	go func() { log.Print(server.ListenAndServe()) }()
	<-stop
	if err := server.Shutdown(context.Background()); err != nil {
		log.Fatal(err)
	}
	if err := db.Close(); err != nil {
		log.Fatal(err)
	}
}

func keys(db *badger.DB) (all []string) {
	txn := db.NewTransaction(false)
	defer txn.Discard()
	items := txn.NewIterator(badger.IteratorOptions{})
	defer items.Close()
	for items.Rewind(); items.Valid(); items.Next() {
		all = append(all, string(items.Item().Key()))
	}
	return all
}
