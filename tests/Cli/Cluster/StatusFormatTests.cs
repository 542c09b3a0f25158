using Doozer.Cli.Cluster;

namespace Doozer.Cli.Tests.Cluster;

/// <summary>Tests the exact text of the status table and the JSON document.</summary>
public sealed class StatusFormatTests
{
    [Fact]
    public void Table_MixedCluster_IsAligned()
    {
        ClusterState state = States.Of([3], four: true, change: report => report.Revision -= report.Node == States.Id(4) ? 1 : 0);

        Assert.Equal(
            """
            cluster local (c1), revision 500
            ID     ADDRESS        ROLE      STATE                            REVISION  APPLIED  LAG  VERSION  UPTIME
            NODE1  10.0.0.1:8046  leader    healthy                               500      900    0  0.1.0      1m5s
            NODE2  10.0.0.2:8046  voter     healthy                               500      900    0  0.1.0      1m5s
            NODE3  10.0.0.3:8046  voter     unreachable: connection refused         -        -    -  0.1.0         -
            NODE4  10.0.0.4:8046  follower  behind by 1 revision                  499      900    1  0.1.0      1m5s
            1 lease, 2 locks, 3 waiting; 'doozer locks' shows who
            2 of 3 voters reachable, leader NODE1, quorum ok, but no other voter may fail now: NODE3 is unreachable

            """,
            StatusText.Of(StoreStates.Of(state), new LockCounts(1, 2, 3)));
    }

    [Fact]
    public void Status_OneNodeHasADataWarning_AddsOnlyALineAboveTheSummaryAndOneField()
    {
        var plain = StoreStates.Of(States.Of([]));
        var warned = StoreStates.Of(States.Of([], change: report => report.DataWarning = report.Node == States.Id(2) ? "lost" : ""));

        Assert.Equal(StatusText.Of(plain).Replace(plain.Summary, $"NODE2: lost\n{plain.Summary}", StringComparison.Ordinal), StatusText.Of(warned));
        Assert.Equal(["\"dataWarning\": \"lost\""], StatusDocument.Of(warned).Split('\n').Except(StatusDocument.Of(plain).Split('\n')).Select(line => line.Trim()));
    }

    [Fact]
    public void Members_EmptyAndUnrecognizedSlots_AreListed()
    {
        var control = new MemberFiles(
            States.Now, [States.Slot(0, 1), States.Slot(1, null), new VoteSlot("2", "STRANGER", 4)], [States.Entry(1), States.Entry(2)]);
        ClusterState state = ClusterState.From(
            control, [States.Answers(States.Report(1, 1, 1)), States.Answers(States.Report(2, 1, 1))], States.Now);

        Assert.Equal(
            """
            cluster local (c1), revision 500
            SLOT  ID         ADDRESS        ROLE      STATE
            0     NODE1XXXX  10.0.0.1:8046  leader    healthy
            1     -          -              -         empty
            2     STRANGER   -              -         no node has this id
            -     NODE2XXXX  10.0.0.2:8046  follower  healthy
            1 of 1 voters reachable, leader NODE1, quorum ok, but no other voter may fail now: there is only 1 voter

            """,
            StatusText.MembersOf(state));
    }

    [Fact]
    public void Table_ControlCharactersFromTheNetwork_AreNotPrinted()
    {
        ClusterState state = States.Of(change: report =>
        {
            report.Version = "1\u001b[31m\n2";
            report.ClusterName = "lo\ncal";
        });

        string text = StatusText.Of(StoreStates.Of(state));

        Assert.Contains("1 [31m 2", text, StringComparison.Ordinal);
        Assert.StartsWith("cluster lo cal (c1)", text, StringComparison.Ordinal);
        Assert.DoesNotContain('\u001b', text);
        Assert.Equal(6, text.TrimEnd('\n').Split('\n').Length);
    }

    [Theory]
    [InlineData(0, "0s")]
    [InlineData(59, "59s")]
    [InlineData(60, "1m0s")]
    [InlineData(7265, "2h1m")]
    [InlineData(93_600, "1d2h")]
    public void Uptime_AnyLength_HasTheTwoLargestUnits(int seconds, string text) =>
        Assert.Equal(text, StatusText.Uptime(TimeSpan.FromSeconds(seconds)));

    /// <summary>Programs rely on these names: a change here breaks them.</summary>
    [Fact]
    public void Document_TwoNodes_HasTheStableNames()
    {
        var control = new MemberFiles(
            States.Now, [States.Slot(0, 1), States.Slot(1, null)], [States.Entry(1), States.Entry(2) with { IsStandby = true }]);
        ClusterState state = ClusterState.From(control, [States.Answers(States.Report(1, 1, 1)), States.Silent(2)], States.Now);

        Assert.Equal(
            """
            {
              "clusterName": "local",
              "clusterId": "c1",
              "healthy": true,
              "summary": "1 of 1 voters reachable, leader NODE1, quorum ok, but no other voter may fail now: there is only 1 voter",
              "revision": 500,
              "leader": "NODE1XXXX",
              "leaderReachable": true,
              "voters": [
                "NODE1XXXX"
              ],
              "votersReachable": 1,
              "quorum": 1,
              "quorumReachable": true,
              "registerKeepers": [],
              "slots": [
                {
                  "slot": "0",
                  "node": "NODE1XXXX"
                },
                {
                  "slot": "1",
                  "node": null
                }
              ],
              "nodes": [
                {
                  "id": "NODE1XXXX",
                  "address": "10.0.0.1:8046",
                  "hostname": "host1",
                  "role": "leader",
                  "votes": true,
                  "slot": "0",
                  "standby": false,
                  "state": "healthy",
                  "reason": null,
                  "version": "0.1.0",
                  "uptimeMs": 65000,
                  "journal": "sqlite",
                  "lag": 0,
                  "revision": 500,
                  "oldestRevision": 1,
                  "appliedSlot": 900,
                  "acceptedSlot": 901,
                  "ballotRound": 3,
                  "leaderSeen": "NODE1XXXX",
                  "files": 20,
                  "bytes": 3000,
                  "zone": null,
                  "capacity": null,
                  "dataWarning": null
                },
                {
                  "id": "NODE2XXXX",
                  "address": "10.0.0.2:8046",
                  "hostname": "host2",
                  "role": "none",
                  "votes": false,
                  "slot": null,
                  "standby": true,
                  "state": "gone",
                  "reason": "connection refused",
                  "version": "0.1.0",
                  "uptimeMs": null,
                  "journal": null,
                  "lag": null,
                  "revision": null,
                  "oldestRevision": null,
                  "appliedSlot": null,
                  "acceptedSlot": null,
                  "ballotRound": null,
                  "leaderSeen": null,
                  "files": null,
                  "bytes": null,
                  "zone": null,
                  "capacity": null,
                  "dataWarning": null
                }
              ],
              "leases": 1,
              "locks": 2,
              "lockWaiters": 3,
              "notices": [],
              "voterMayFail": false,
              "voterMayFailReason": "there is only 1 voter",
              "zonesNeeded": [],
              "standing": "good",
              "sentence": "The cluster can write. It has one voter: writes wait while it restarts.",
              "nextStep": null,
              "stores": [
                {
                  "name": "default",
                  "healthy": true,
                  "summary": "1 of 1 voters reachable, leader NODE1, quorum ok, but no other voter may fail now: there is only 1 voter",
                  "revision": 500,
                  "leader": "NODE1XXXX",
                  "voterMayFail": false,
                  "voterMayFailReason": "there is only 1 voter",
                  "capacity": null
                }
              ],
              "streams": null,
              "warnings": null,
              "unexamined": null
            }

            """,
            StatusDocument.Of(StoreStates.Of(state), new LockCounts(1, 2, 3)));
    }
}
