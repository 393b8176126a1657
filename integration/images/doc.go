// Package images tests container images on simulated machines. It needs no Docker.
package images
