package configsync

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// savedCopy is a file with a revision and a prefix in its first line, followed by the relay's response.
type savedCopy struct{ path, prefix string }

func (c savedCopy) read() (revision int64, body []byte, err error) {
	content, err := os.ReadFile(c.path)
	if err != nil {
		return 0, nil, err
	}
	line, body, _ := bytes.Cut(content, []byte("\n"))
	// The example client of 0.12.0 saved no prefix.
	number, prefix, hasPrefix := strings.Cut(string(line), " ")
	if revision, err = strconv.ParseInt(number, 10, 64); err != nil || revision < 0 {
		return 0, nil, errors.New("the first line is not a revision")
	}
	if hasPrefix && prefix != c.prefix {
		return 0, nil, errors.New("the file is for another prefix")
	}
	return revision, body, nil
}

// write replaces the file atomically, with mode 0600.
func (c savedCopy) write(revision int64, body []byte) error {
	file, err := os.CreateTemp(filepath.Dir(c.path), "tmp")
	if err != nil {
		return err
	}
	defer os.Remove(file.Name())
	defer file.Close()
	if _, err := fmt.Fprintf(file, "%d %s\n%s", revision, c.prefix, body); err != nil {
		return err
	}
	if err := file.Sync(); err != nil {
		return err
	}
	return os.Rename(file.Name(), c.path)
}
