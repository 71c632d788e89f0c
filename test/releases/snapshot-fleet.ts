/** What the tests of snapshots share. */

