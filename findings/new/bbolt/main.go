// Command bbolt serves a set of values that it keeps in bbolt. PUT /VALUE adds a value, and GET / lists all values.
package main

import (
	"fmt"
	"log"
	"net/http"

	bolt "go.etcd.io/bbolt"
)

var bucket = []byte("values")

// padding lets a few values fill several pages.
var padding = make([]byte, 1000)

func main() {
	db, err := bolt.Open("values.db", 0o600, nil)
	check(err)
	check(db.Update(func(tx *bolt.Tx) error {
		_, err := tx.CreateBucketIfNotExists(bucket)
		return err
	}))
	http.HandleFunc("PUT /{value}", func(w http.ResponseWriter, r *http.Request) {
		add := func(tx *bolt.Tx) error { return tx.Bucket(bucket).Put([]byte(r.PathValue("value")), padding) }
		if err := db.Update(add); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	})
	http.HandleFunc("GET /", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, keys(db)) })
	log.Fatal(http.ListenAndServe("localhost:8080", nil))
}

func keys(db *bolt.DB) (all []string) {
	check(db.View(func(tx *bolt.Tx) error {
		return tx.Bucket(bucket).ForEach(func(key, _ []byte) error {
			all = append(all, string(key))
			return nil
		})
	}))
	return all
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
