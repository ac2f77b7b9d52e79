// Command trimprofile reduces a CPU profile to what the compiler reads, for make profile:
// the last two frames of each stack, without addresses, labels or the path of the program.
// It reads a compressed profile from standard input. Merging its output with pprof drops
// what is no longer referenced.
package main

import (
	"compress/gzip"
	"fmt"
	"io"
	"os"

	"google.golang.org/protobuf/encoding/protowire"
)

// Field numbers in pprof's profile.proto.
const (
	profileSample, profileMapping, profileLocation = 2, 3, 4
	sampleStack, sampleLabel                       = 1, 3
	locationMapping, locationAddress               = 2, 3
)

func main() {
	if err := run(os.Stdin, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "trimprofile:", err)
		os.Exit(1)
	}
}

func run(in io.Reader, out io.Writer) error {
	unzipped, err := gzip.NewReader(in)
	if err != nil {
		return fmt.Errorf("the input must be a CPU profile as Go writes it: %w", err)
	}
	profile, err := io.ReadAll(unzipped)
	if err != nil {
		return err
	}
	profile, err = rewrite(profile, map[protowire.Number]edit{
		profileMapping: nil,
		profileSample: func(b []byte) ([]byte, error) {
			return rewrite(b, map[protowire.Number]edit{sampleStack: lastTwoFrames, sampleLabel: nil})
		},
		profileLocation: func(b []byte) ([]byte, error) {
			return rewrite(b, map[protowire.Number]edit{locationMapping: nil, locationAddress: nil})
		},
	})
	if err == nil {
		_, err = out.Write(profile)
	}
	return err
}

// An edit replaces the contents of a length-delimited field. nil deletes a field of any type.
type edit func([]byte) ([]byte, error)

// rewrite copies a protobuf message, with edits to some of its fields.
func rewrite(message []byte, edits map[protowire.Number]edit) (out []byte, err error) {
	for len(message) > 0 {
		number, kind, n := protowire.ConsumeField(message)
		if n < 0 {
			return nil, protowire.ParseError(n)
		}
		field := message[:n]
		message = message[n:]
		switch change, listed := edits[number]; {
		case listed && change == nil:
		case listed && kind == protowire.BytesType:
			_, _, tag := protowire.ConsumeTag(field)
			contents, _ := protowire.ConsumeBytes(field[tag:])
			if contents, err = change(contents); err != nil {
				return nil, err
			}
			out = protowire.AppendBytes(append(out, field[:tag]...), contents)
		default:
			out = append(out, field...)
		}
	}
	return out, nil
}

// lastTwoFrames shortens a packed stack, which begins at the leaf. Go packs none with fewer than three frames.
func lastTwoFrames(stack []byte) ([]byte, error) {
	end := 0
	for frames := 0; frames < 2 && end < len(stack); frames++ {
		_, n := protowire.ConsumeVarint(stack[end:])
		if n < 0 {
			return nil, protowire.ParseError(n)
		}
		end += n
	}
	return stack[:end], nil
}
