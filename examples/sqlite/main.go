// Command sqlite serves a set of values that it keeps in SQLite, with a write-ahead log.
//
//	sqlite NORMAL|FULL
//
// The argument is SQLite's setting "synchronous". PUT /VALUE adds a value, and GET / lists all values.
package main

import (
	"database/sql"
	"fmt"
	"log"
	"net/http"
	"os"

	_ "github.com/mattn/go-sqlite3"
)

func main() {
	db, err := sql.Open("sqlite3", "items.db?_journal_mode=WAL&_txlock=immediate&_synchronous="+os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	db.SetMaxOpenConns(4)
	if _, err := db.Exec("CREATE TABLE IF NOT EXISTS items (position INTEGER PRIMARY KEY, value TEXT)"); err != nil {
		log.Fatal(err)
	}
	// If a process dies just before a commit's sync, the next one reads that commit from the log. A power
	// cut could then undo what clients have seen, even with FULL. A checkpoint syncs the log.
	if _, err := db.Exec("PRAGMA wal_checkpoint"); err != nil {
		log.Fatal(err)
	}
	http.HandleFunc("PUT /{value}", func(w http.ResponseWriter, r *http.Request) {
		if err := add(db, r.PathValue("value")); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	})
	http.HandleFunc("GET /", func(w http.ResponseWriter, _ *http.Request) {
		var values sql.NullString
		if err := db.QueryRow("SELECT group_concat(value, ' ') FROM items").Scan(&values); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		fmt.Fprintf(w, "[%s]\n", values.String)
	})
	log.Fatal(http.ListenAndServe("localhost:8080", nil))
}

// add appends a value. Meanwhile, other writers wait in SQLite's busy handler.
func add(db *sql.DB, value string) error {
	tx, err := db.Begin()
	if err != nil {
		return err
	}
	defer tx.Rollback()
	var count int
	if err := tx.QueryRow("SELECT count(*) FROM items").Scan(&count); err != nil {
		return err
	}
	if _, err := tx.Exec("INSERT INTO items VALUES (?, ?)", count, value); err != nil {
		return err
	}
	return tx.Commit()
}
