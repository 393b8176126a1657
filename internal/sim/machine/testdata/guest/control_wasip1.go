package main

//go:wasmimport machine control
func hostControl(op int32, name, args string) int32
