package configsync

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// savedCopy is a file with a revision and a prefix in its first line, followed by the relay's response.
type savedCopy struct{ path, prefix string }

// newSavedCopy makes the path absolute, since the service may change its working directory. An empty path means no copy.
func newSavedCopy(path, prefix string) savedCopy {
	if absolute, err := filepath.Abs(path); err == nil && path != "" {
		path = absolute
	}
	return savedCopy{path: path, prefix: prefix}
}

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
	if err := createIgnoredDirectory(filepath.Dir(c.path)); err != nil {
		return err
	}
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

// createIgnoredDirectory creates a missing directory with mode 0700. The rename ensures that it never lacks its .gitignore.
func createIgnoredDirectory(path string) error {
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	temporary, err := os.MkdirTemp(filepath.Dir(path), "tmp")
	if err != nil {
		return err
	}
	defer os.RemoveAll(temporary)
	if err := os.WriteFile(filepath.Join(temporary, ".gitignore"), []byte("*\n"), 0o600); err != nil {
		return err
	}
	err = os.Rename(temporary, path)
	// Another process may have been faster.
	if _, missing := os.Stat(path); missing == nil {
		return nil
	}
	return err
}
