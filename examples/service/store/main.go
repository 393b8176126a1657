// Command store writes a file directly, bypassing the service. service.lab uses it.
//
//	store NAME TEXT
package main

import (
	"log"
	"os"
)

func main() {
	if len(os.Args) != 3 {
		log.Fatal("usage: store NAME TEXT")
	}
	if err := os.WriteFile(os.Args[1], []byte(os.Args[2]), 0o600); err != nil {
		log.Fatal(err)
	}
}
