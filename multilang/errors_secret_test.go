// SPDX-License-Identifier: Apache-2.0

package multilang

// This file tests that an error, which goes to the log and to the topology's page, has no secret of a child's command.

import (
	"errors"
	"strings"
	"testing"
)

func TestAChildsErrorMasksTheSecretsOfItsCommand(t *testing.T) {
	t.Parallel()
	err := &ChildError{Command: []string{"load.py", "--password", "sesame"}, Cause: errors.New("it ended")}
	if text := err.Error(); !strings.Contains(text, `["load.py" "--password" "*****"]`) {
		t.Errorf("the error is %s", text)
	}
}
