// Joins the package framework/config. Its tick suits members that share a process with the test. Members that
// have to share the processors with each other's starts would elect all the time.
//
//graft:replace "10 * time.Millisecond" "50 * time.Millisecond"

package config
