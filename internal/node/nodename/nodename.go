// Package nodename tells the default of node.name from the same name when somebody has chosen it.
//
// node.Open gets only a config.Config. In a cluster it must replace the default, but keep an "n1"
// that a file or a program has assigned. A flag beside the name would not notice a program's
// assignment, so the default is a string with memory of its own, and is recognized by its address.
package nodename

import (
	"strings"
	"unsafe"
)

// Default is the name of a node whose node.name is not set.
var Default = strings.Clone("n1")

// Unset reports whether name was copied from Default.
func Unset(name string) bool {
	return name == Default && unsafe.StringData(name) == unsafe.StringData(Default)
}
