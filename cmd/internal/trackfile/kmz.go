package trackfile

import (
	"archive/zip"
	"fmt"
	"io"
	"path"
	"strings"

	"github.com/kith-nearby/kith/cmd/internal/table"
)

// readKMZ reads the KML files of a ZIP archive that is itself in a folder or archive.
func (r *reader) readKMZ(content io.Reader, src *source) error {
	copied := spool{inMemory: maxArray} // a ZIP archive is read from its end
	defer copied.close()
	if _, err := io.Copy(&copied, content); err != nil {
		return err
	}
	entries, err := listZIP(copied.content(), copied.size)
	if r.nested += len(entries); err == nil && r.nested > maxFiles {
		err = errFiles
	}
	if err != nil {
		return err
	}
	for _, entry := range entries {
		name := withoutControls(entry.Name)
		switch {
		case entry.Mode().IsDir():
		case extension(name) != ".kml" || strings.HasPrefix(path.Base(name), "."):
			r.Files.add(path.Join(r.file.name, name), extension(name), unreadType)
		default:
			before := r.Fixes
			switch err := r.readEntry(entry, src); {
			case err == nil:
			case src.err != nil || !is[damage](err) && !is[notATrack](err):
				return fmt.Errorf("%s: %w", name, err)
			case r.Fixes > before:
				r.readInPart(r.file.named(fmt.Errorf("%s: %w", name, err)), r.Fixes-before)
			default:
				r.skipFile(path.Join(r.file.name, name), err)
			}
		}
	}
	return nil
}

func (r *reader) readEntry(entry *zip.File, src *source) error {
	if entry.UncompressedSize64 > uint64(MaxSize-src.size) {
		return errSize
	}
	content, err := openEntry(entry)
	if err != nil {
		return explainZIP(err)
	}
	defer content.Close()
	src.Reader, r.track = content, nil
	if err = r.readXML(table.Decode(src)); is[damage](err) {
		_, _ = io.Copy(io.Discard, src) // to its checksum; src keeps the error
	}
	return err
}
