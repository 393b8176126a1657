// Package config describes the settings of a role, such as peer or bootstrap, in a table. Flags,
// environment variables, configuration files, the commands "config show, set, save, load", their
// completion and docs/reference/configuration.md all use this table.
//
// A field has a key, such as log-level. It can be set with the flag --log-level, the variable
// PEERLAB_LOG_LEVEL, and in a file:
//
//	version: 1
//	log-level: debug
//
// Flags win over the environment, the environment over the file, and the file over the defaults.
// Unknown keys, wrong values and repeated keys are errors. All errors are reported at once, each
// with its place.
//
// Values has the value of each field and its origin. Runtime changes fields while the role runs. It
// changes them through Targets, so this package does not depend on any role.
package config
