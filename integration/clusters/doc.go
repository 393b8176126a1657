// Package clusters simulates unmodified servers of other projects, in C, Java, Python and Rust.
package clusters
