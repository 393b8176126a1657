// Package overlay has the files that package seeded adds to Go's standard library. Each belongs to the package
// in whose directory it is, and builds only there.
package overlay
