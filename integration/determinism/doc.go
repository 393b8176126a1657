// Package determinism tests that a seed alone decides the run of an unmodified program, and what follows from that.
package determinism
