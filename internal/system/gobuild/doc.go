// Package gobuild finds the source of a program in Go, and builds it for a target: this system, another
// one, or the machines of the simulation. All runners use it, so that a name means the same to each.
//
//	source, err := gobuild.Find(ctx, "./server", ".")
//	…
//	err = builder.Build(ctx, source, gobuild.Target{OS: "linux", Arch: "arm64"}, "server")
//
// A Builder also has a cache. A program is filed there under its own build ID, so an entry cannot
// hold another program than its name says. A label is a small file in an entry that lets a later
// run find it by another key. Labels only save time.
package gobuild
