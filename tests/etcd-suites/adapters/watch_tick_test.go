// Joins the package integration/clientv3/watch, where a test repeats the tick that tick.go changes.
//
//graft:replace "tickDuration := 10 *" "tickDuration := 50 *"

package watch
