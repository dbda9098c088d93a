package configsync

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"sort"
	"strings"
	"sync"
)

var programName = regexp.MustCompile(`^[A-Za-z0-9._-]{1,63}$`)

// followers counts the followers of each prefix in this process, since a relay needs a name for each.
var followers = struct {
	sync.Mutex
	counts map[string]int
}{counts: map[string]int{}}

// role is what a process has declared about itself.
type role struct {
	program string
	isJob   bool
}

// newRole takes each setting from its option, or else from the environment.
func newRole(program string, once bool, getenv func(string) string) (role, error) {
	setting := "Options.Program"
	if program == "" {
		setting = "CONFIGSYNC_PROGRAM"
		program = getenv(setting)
	}
	if program != "" && !programName.MatchString(program) {
		return role{}, errors.New(setting + " must be 1 to 63 ASCII letters, digits, '.', '_' or '-'")
	}
	if once {
		return role{program: program, isJob: true}, nil
	}
	switch strings.ToLower(getenv("CONFIGSYNC_ONCE")) {
	case "1", "true":
		return role{program: program, isJob: true}, nil
	case "", "0", "false":
		return role{program: program}, nil
	default:
		return role{}, errors.New("CONFIGSYNC_ONCE must be 1, true, 0 or false")
	}
}

// identity returns the headers that identify a new follower in each of its requests.
func (r role) identity(prefix string, labels map[string]string, givenName string) http.Header {
	header := http.Header{}
	if name := instanceName(prefix, givenName); r.isJob {
		header.Set("Configsync-Job", name)
	} else {
		header.Set("Configsync-Instance", name)
	}
	if r.program != "" {
		header.Set("Configsync-Program", r.program)
	}
	pairs := make([]string, 0, len(labels))
	for key, value := range labels {
		pairs = append(pairs, key+"="+value)
	}
	sort.Strings(pairs)
	if len(pairs) > 0 {
		header.Set("Configsync-Labels", strings.Join(pairs, ","))
	}
	return header
}

func instanceName(prefix, given string) string {
	followers.Lock()
	defer followers.Unlock()
	followers.counts[prefix]++
	number := ""
	if followers.counts[prefix] > 1 {
		number = fmt.Sprint("#", followers.counts[prefix])
	}
	if given != "" {
		return given + number
	}
	// Without a host name, the process ID still gives a valid name.
	host, _ := os.Hostname()
	return fmt.Sprint(host, number, ":", os.Getpid())
}
