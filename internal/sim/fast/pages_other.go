//go:build !linux

package fast

func useHugePages() {}

func reserveHugePages(int) {}
