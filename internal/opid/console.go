package opid

import "regexp"

// ConsoleAction matches the ids of the console's actions, and of the further operations of their
// groups.
var ConsoleAction = regexp.MustCompile(`^console-[a-z2-7]{26}(/(entry-)?[0-9]+)?$`)
