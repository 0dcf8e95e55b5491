// Joins the package robustness. A member that has just started compiles its code, and on a busy machine serves
// too few requests in one second to prove anything. So the traffic runs for longer on both sides of the fault.

package robustness

import "time"

func init() {
	WaitBeforeFailpoint = 5 * time.Second
	WaitAfterFailpoint = 3 * time.Second
}
