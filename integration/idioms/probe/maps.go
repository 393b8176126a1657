package main

import (
	"maps"
	"reflect"
	"slices"
)

var variables [12]int

// MapOrder returns the order of three maps. Their keys are pointers to the heap, pointers to package
// variables, and types.
func (*node) MapOrder() [][]int {
	heap, globals, types := map[*int]int{}, map[*int]int{}, map[reflect.Type]int{}
	for i, value := range []any{0, "", 0.0, true, 'a', uint(0), node{}, clocks{}, variables, heap, types, &types} {
		heap[new(i)], globals[&variables[i]], types[reflect.TypeOf(value)] = i, i, i
	}
	return [][]int{slices.Collect(maps.Values(heap)), slices.Collect(maps.Values(globals)), slices.Collect(maps.Values(types))}
}
