// Package votes stands for a library in a local module.
package votes

// Won is small enough that an optimized build inlines it.
func Won(votes ...int) bool { return len(votes) > 2 }
