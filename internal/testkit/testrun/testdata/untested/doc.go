// Package untested stands for a package whose tests have moved.
package untested
