// Package overlay has the files that a native guest adds to the standard library of package seeded. Each
// belongs to the package in whose directory it is, and builds only there.
package overlay
