// SPDX-License-Identifier: Apache-2.0

// This file holds the rules. They look only at the syntax, so they do not know what a called function changes.

package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"slices"
	"strings"
)

const (
	parallelAssignment = "several assignments in one statement; give each a statement of its own"
	sideEffect         = "side effect in a condition; move it to a statement of its own"
	mixedOperators     = "&& and || in one condition; give a part of it a name"
	joinedCheck        = "three or more conditions in one check of a test; split it, so that a failure says what failed"
)

// finding concerns the lines from first to last.
type finding struct {
	first, last int
	message     string
}

// check returns the findings in a file. A generated file has none.
func check(name string, source []byte) ([]finding, error) {
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, name, source, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil || ast.IsGenerated(file) {
		return nil, err
	}
	var findings []finding
	reportIf := func(broken bool, node ast.Node, message string) {
		if broken {
			line := positions.Position(node.Pos()).Line
			findings = append(findings, finding{line, line, message})
		}
	}
	loopClauses := map[ast.Stmt]bool{} // A clause of a loop has room for only one statement.
	for node := range ast.Preorder(file) {
		switch n := node.(type) {
		case *ast.AssignStmt:
			reportIf(len(n.Rhs) > 1 && !isSwap(n) && !loopClauses[n], n, parallelAssignment)
		case *ast.ValueSpec:
			reportIf(len(n.Values) > 1, n, parallelAssignment)
		case *ast.IfStmt:
			reportIf(changesState(n.Init) || receives(n.Cond), n, sideEffect)
		case *ast.SwitchStmt:
			reportIf(changesState(n.Init), n, sideEffect)
		case *ast.TypeSwitchStmt:
			reportIf(changesState(n.Init), n, sideEffect)
		case *ast.ForStmt:
			loopClauses[n.Init] = true
			loopClauses[n.Post] = true
			reportIf(receives(n.Cond), n, sideEffect)
		}
	}
	reportAll := func(conditions []ast.Expr, message string) {
		for _, condition := range conditions {
			findings = append(findings, finding{positions.Position(condition.Pos()).Line, positions.Position(condition.End()).Line, message})
		}
	}
	reportAll(mixedConditions(file), mixedOperators)
	if strings.HasSuffix(name, "_test.go") {
		reportAll(joinedChecks(file), joinedCheck)
	}
	return findings, nil
}

// mixedConditions returns the Boolean expressions that have both && and ||, wherever they stand.
func mixedConditions(file *ast.File) (mixed []ast.Expr) {
	visited := map[ast.Expr]bool{}
	for node := range ast.Preorder(file) {
		condition, ok := node.(*ast.BinaryExpr)
		if !ok || visited[condition] {
			continue
		}
		operators := map[token.Token]bool{}
		for _, part := range logicalParts(condition) {
			visited[part] = true
			operators[part.Op] = true
		}
		if len(operators) > 1 {
			mixed = append(mixed, condition)
		}
	}
	return mixed
}

// joinedChecks returns the conditions with three or more parts under which a test fails.
func joinedChecks(file *ast.File) (joined []ast.Expr) {
	add := func(body []ast.Stmt, conditions ...ast.Expr) {
		if !slices.ContainsFunc(body, failsTest) {
			return
		}
		for _, condition := range conditions {
			if operators := len(logicalParts(condition)); operators >= 2 {
				joined = append(joined, condition)
			}
		}
	}
	for node := range ast.Preorder(file) {
		switch n := node.(type) {
		case *ast.IfStmt:
			add(n.Body.List, n.Cond)
		case *ast.CaseClause:
			add(n.Body, n.List...)
		}
	}
	return joined
}

// failsTest reports whether a statement calls a method with the name of one that fails a test. A call whose result is used, such as
// fmt.Errorf, is not a statement of its own.
func failsTest(statement ast.Stmt) bool {
	expression, ok := statement.(*ast.ExprStmt)
	if !ok {
		return false
	}
	call, ok := expression.X.(*ast.CallExpr)
	if !ok {
		return false
	}
	method, ok := call.Fun.(*ast.SelectorExpr)
	if !ok || types.ExprString(method.X) == "http" { // http.Error answers a request.
		return false
	}
	return slices.Contains([]string{"Error", "Errorf", "Fatal", "Fatalf", "Fail", "FailNow"}, method.Sel.Name)
}

// logicalParts returns the operations with && and || that make up a condition. The argument of a call is a condition of its own.
func logicalParts(condition ast.Expr) []*ast.BinaryExpr {
	switch e := ast.Unparen(condition).(type) {
	case *ast.UnaryExpr:
		return logicalParts(e.X)
	case *ast.BinaryExpr:
		if e.Op == token.LAND || e.Op == token.LOR {
			return slices.Concat([]*ast.BinaryExpr{e}, logicalParts(e.X), logicalParts(e.Y))
		}
	}
	return nil
}

// isSwap reports whether an assignment only permutes its operands.
func isSwap(assign *ast.AssignStmt) bool {
	return assign.Tok == token.ASSIGN && slices.Equal(sortedTexts(assign.Lhs), sortedTexts(assign.Rhs))
}

func sortedTexts(exprs []ast.Expr) []string {
	var texts []string
	for _, expr := range exprs {
		texts = append(texts, types.ExprString(expr))
	}
	slices.Sort(texts)
	return texts
}

// changesState reports whether the statement before a condition does more than declare variables or take the results of a call that can fail.
func changesState(init ast.Stmt) bool {
	if init == nil {
		return false
	}
	assign, ok := init.(*ast.AssignStmt)
	if !ok {
		return true
	}
	if assign.Tok == token.DEFINE {
		return false
	}
	_, isCall := assign.Rhs[0].(*ast.CallExpr)
	oneOperation := len(assign.Rhs) == 1 && (isCall || len(assign.Lhs) > 1)
	return assign.Tok != token.ASSIGN || !oneOperation || !isOutcome(assign.Lhs[len(assign.Lhs)-1])
}

// isOutcome reports whether expr is a variable that by its name says if an operation has succeeded.
func isOutcome(expr ast.Expr) bool {
	ident, ok := expr.(*ast.Ident)
	return ok && (ident.Name == "ok" || ident.Name == "err" || strings.HasSuffix(ident.Name, "Err"))
}

// receives reports whether evaluating a condition takes a value from a channel.
func receives(condition ast.Expr) bool {
	if condition == nil {
		return false
	}
	found := false
	ast.Inspect(condition, func(node ast.Node) bool {
		if unary, ok := node.(*ast.UnaryExpr); ok && unary.Op == token.ARROW {
			found = true
		}
		_, isFunc := node.(*ast.FuncLit)
		return !isFunc
	})
	return found
}
