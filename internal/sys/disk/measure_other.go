//go:build !linux && !darwin

package disk

import "errors"

func measure(string) (Space, error) { return Space{}, errors.ErrUnsupported }
