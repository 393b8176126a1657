// Command buntdb serves a set of values that it keeps in BuntDB.
// PUT /VALUE adds a value, and GET / lists all values.
package main

import (
	"fmt"
	"log"
	"net/http"
	"strings"

	"github.com/tidwall/buntdb"
)

// document is stored with each value. A power cut can only tear a record that spans sectors.
var document = strings.Repeat("x", 1000)

func main() {
	db, err := buntdb.Open("data.db")
	if err != nil {
		log.Fatal(err)
	}
	if err := db.SetConfig(buntdb.Config{SyncPolicy: buntdb.Always, AutoShrinkDisabled: true}); err != nil {
		log.Fatal(err)
	}
	http.HandleFunc("PUT /{value}", func(w http.ResponseWriter, r *http.Request) {
		err := db.Update(func(tx *buntdb.Tx) error {
			_, _, err := tx.Set(r.PathValue("value"), document, nil)
			return err
		})
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	})
	http.HandleFunc("GET /", func(w http.ResponseWriter, _ *http.Request) {
		var values []string
		err := db.View(func(tx *buntdb.Tx) error {
			return tx.Ascend("", func(key, _ string) bool {
				values = append(values, key)
				return true
			})
		})
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		fmt.Fprintln(w, values)
	})
	log.Fatal(http.ListenAndServe(":8080", nil))
}
