// SPDX-License-Identifier: Apache-2.0

// Package authz decides what an authenticated caller may do, with the semantics of Storm's authorizers.
//
// A daemon has one [Gate], and lists a [Rule] for each method of its Thrift ports. For every call, the Gate takes these steps before
// the handler runs:
//
//  1. It looks up the method's rule. A method without one is refused.
//  2. It maps the principal to a user with storm.principal.tolocal. A principal that maps to no user is refused.
//  3. If the caller acts as another user, it asks nimbus.impersonation.authorizer. Only Nimbus allows that at all.
//  4. It finds the topology that the call is about, and asks the daemon's authorizer with that topology's conf.
//  5. It records the decision in the audit log.
//
// The invariant is that a handler acts only on the topology that step 4 has checked. A name may pass to another user's topology between
// the check and the handler, and an unknown topology may appear, so the Gate puts the checked id into the context and the handler's
// lookup compares it ([Admits]). A call about an unknown topology therefore reaches its handler, which gives Storm's usual answer.
//
// A nil Gate allows everything, and is what a daemon without security settings has.
package authz
