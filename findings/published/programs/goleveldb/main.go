// Command goleveldb serves a set of values that it keeps in goleveldb.
// PUT /VALUE adds a value, and GET / lists all values.
package main

import (
	"fmt"
	"log"
	"net/http"

	"github.com/syndtr/goleveldb/leveldb"
	"github.com/syndtr/goleveldb/leveldb/opt"
)

func main() {
	db, err := leveldb.OpenFile("data", nil)
	if err != nil {
		log.Fatal(err)
	}
	http.HandleFunc("PUT /{value}", func(w http.ResponseWriter, r *http.Request) {
		if err := db.Put([]byte(r.PathValue("value")), nil, &opt.WriteOptions{Sync: true}); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	})
	http.HandleFunc("GET /", func(w http.ResponseWriter, _ *http.Request) {
		keys := db.NewIterator(nil, nil)
		defer keys.Release()
		var values []string
		for keys.Next() {
			values = append(values, string(keys.Key()))
		}
		if err := keys.Error(); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		fmt.Fprintln(w, values)
	})
	log.Fatal(http.ListenAndServe(":8080", nil))
}
