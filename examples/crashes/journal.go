package main

import (
	"encoding/binary"
	"hash/crc32"
	"io"
	"os"
	"time"
)

// A record consists of its sequence number and a checksum.
const recordSize = 12

func record(number int64) []byte {
	b := binary.BigEndian.AppendUint64(nil, uint64(number))
	return binary.BigEndian.AppendUint32(b, crc32.ChecksumIEEE(b))
}

// journal is a file of records. It survives power loss, but has two bugs that a faulty disk reveals.
type journal struct {
	file  *os.File
	count int64
	// rewrites and verifies are the fixes for the ways "retry" and "trust".
	rewrites, verifies bool
}

// openJournal reads the records, and panics if it accepts a wrong one.
func openJournal(way string, fixed bool) *journal {
	file, err := os.OpenFile("journal", os.O_RDWR|os.O_CREATE, 0o600)
	check(err)
	data, err := io.ReadAll(file)
	check(err)
	j := &journal{file: file, rewrites: fixed || way != "retry", verifies: fixed && way == "trust"}
	for ; len(data) >= 2*recordSize; data = data[recordSize:] { // the last record may be unsynced: write it again
		number, sum := data[:8], binary.BigEndian.Uint32(data[8:])
		if j.verifies && crc32.ChecksumIEEE(number) != sum {
			break // a replica would fetch the rest from its peers
		}
		if int64(binary.BigEndian.Uint64(number)) != j.count {
			panic("the journal is damaged")
		}
		j.count++
	}
	return j
}

// append adds a record, and returns when it is durable. After a failed sync, Linux marks the dirty
// pages as clean. So the next sync succeeds, but saves the record only if it was written again.
func (j *journal) append() {
	j.write()
	for j.file.Sync() != nil {
		time.Sleep(10 * time.Millisecond)
		if j.rewrites {
			j.write()
		}
	}
	j.count++
}

func (j *journal) write() {
	_, err := j.file.WriteAt(record(j.count), j.count*recordSize)
	check(err)
}
