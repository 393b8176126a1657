package main

import (
	"fmt"
	"math/rand/v2"
	"os"
	"testing"

	"peerlab.example/peerlab/labtest"
)

func TestRun(t *testing.T) {
	fmt.Print("a test may print before it becomes a worker")
	salt = rand.Uint32()
	labtest.Run(t, os.Getenv("SUITE"), newApp)
}

func TestSearch(t *testing.T) {
	labtest.ExploreFast(t, os.Getenv("SUITE"), labtest.Search{Seeds: 2}, newApp)
}

func TestMachines(t *testing.T) { labtest.Run(t, "machines.lab", newApp) }
