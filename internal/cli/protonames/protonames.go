// Package protonames lets a lab start although two of its protobuf files have the same name.
//
// Every lab links etcd's client, which registers files such as rpc.proto and auth.proto. Libraries
// of applications, such as go-libp2p-pubsub, use these names too. By default, protobuf then panics
// before main begins. See https://protobuf.dev/reference/go/faq#namespace-conflict.
//
// This package must import only syscall. Go initializes packages in the order of their paths as
// soon as their imports are ready, so this one comes before time, which protobuf needs.
package protonames

import "syscall"

const policy = "GOLANG_PROTOBUF_REGISTRATION_CONFLICT"

// changed says whether this package has set the variable. It is false if the user had set it.
var changed = allowDuplicates()

func allowDuplicates() bool {
	if _, chosen := syscall.Getenv(policy); chosen {
		return false
	}
	return syscall.Setenv(policy, "ignore") == nil
}

// RestoreEnv undoes the change to the environment, so that other programs do not inherit it. Call
// it after main has begun.
func RestoreEnv() {
	if changed {
		_ = syscall.Unsetenv(policy) // fails only for an invalid name
	}
}
