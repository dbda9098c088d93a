package configsync

import (
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"runtime"
	"strings"
)

// Reject is an error whose text is logged and sent to the relay, so it must quote no value.
// Of any other error, only the type is reported.
type Reject string

func (r Reject) Error() string { return string(r) }

// rejection describes an error of the service's code without its text, which may quote a secret.
func rejection(err error) Reject {
	var explicit Reject
	var mismatch *json.UnmarshalTypeError
	switch {
	case errors.As(err, &explicit):
		return explicit
	case errors.As(err, &mismatch):
		return Reject(fmt.Sprintf("%s: expected %s", mismatch.Field, mismatch.Type))
	default:
		return Reject(fmt.Sprintf("%T (return a configsync.Reject to show its text)", err))
	}
}

// panicRejection must be called by the function that has recovered, while the panic's frames are on the stack.
func panicRejection(cause any) Reject {
	if explicit, ok := cause.(Reject); ok {
		return explicit
	}
	var counters [16]uintptr
	frames := runtime.CallersFrames(counters[:runtime.Callers(3, counters[:])])
	frame, more := frames.Next()
	for more && strings.HasPrefix(frame.Function, "runtime.") {
		frame, more = frames.Next()
	}
	return Reject(fmt.Sprintf("panic of type %T at %s:%d", cause, filepath.Base(frame.File), frame.Line))
}
