package configsync

import (
	"sync"
	"time"
)

// Status is a snapshot of a configuration's state, for health checks and metrics.
type Status struct {
	// Revision is the revision of the version in use. A local file and a test double count their versions from 1.
	Revision int64
	// Commit is the full commit ID of the version in use, or empty if it is unknown.
	Commit string
	// LastContact is the time of the last response from a relay that was in sync, or zero if there was none.
	LastContact time.Time
	// LastRejection is zero if there was none, and stays after a later version is accepted.
	// If its Revision is greater than the one in use, the service is rejecting the latest version.
	LastRejection Rejection
	// IsCanary is true if the version in use is a rollout's candidate.
	IsCanary bool
}

// Rejection describes a version that the service has rejected.
type Rejection struct {
	Revision int64
	Reason   string
	Time     time.Time
}

// sharedStatus is a Status that is safe for concurrent use.
type sharedStatus struct {
	mutex  sync.Mutex
	status Status
}

func (s *sharedStatus) snapshot() Status {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return s.status
}

func (s *sharedStatus) noteUse(of origin) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.status.Revision = of.revision
	s.status.Commit = of.commit
	s.status.IsCanary = of.isCandidate
}

func (s *sharedStatus) noteContact() {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.status.LastContact = time.Now()
}

func (s *sharedStatus) noteRejection(revision int64, reason error) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.status.LastRejection = Rejection{Revision: revision, Reason: reason.Error(), Time: time.Now()}
}
