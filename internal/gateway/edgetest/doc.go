// Package edgetest holds fixtures for the tests of the gateway's packages.
package edgetest
