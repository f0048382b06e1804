// SPDX-License-Identifier: Apache-2.0

// Command flowprogram runs the jobs of package flow.
//
//	flowprogram kafka BROKERS FROM TO FORMAT    runs the job from Kafka to Kafka
//	flowprogram floor BROKERS FROM RECORDS      only fetches its input
//	flowprogram punctual RECORDS LATENESS       counts records that are all on time
//
// With any other arguments it is the program of the cluster's job, which the environment describes.
package main
