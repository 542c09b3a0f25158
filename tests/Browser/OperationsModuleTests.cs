namespace Orleans.Doozer.Viewer.BrowserTests;

/// <summary>Tests modules of the pages for services and Paxos, without their pages.</summary>
[Collection(OneBrowser.Name)]
public sealed class OperationsModuleTests(ModulePage shared) : IClassFixture<ModulePage>
{
    [SkippableFact]
    public async Task ServiceAddress_OfManyForms_HasAProblemExactlyIfClientsIgnoreIt()
    {
        string[] starts = ["http://", "HTTPS://user@", "tcp://", "http:", "http:/", ""];
        string[] hosts =
        [
            "shop", "shop.example.", "my_shop-1", "zürich", "10.0.0.1", "[::1]", "0.0.0.0", "[::]", "*", "+", "*.shop", "a+b",
            "a..b", ".a", "a b", "a,b", "{host}", "$HOST", "%61", "",
        ];
        string[] ends = ["", ":8080", ":8080/a?b", ":0", ":70000", ":port"];
        string[] addresses = [.. from start in starts from host in hosts from end in ends select start + host + end];
        var (_, page) = await shared.OpenAsync();

        var accepted = await page.EvaluateAsync<string[]>(
            """
            async (addresses) => {
                const { findAddressProblem } = await import('/js/views/services/service-address.js');
                return addresses.filter((address) => findAddressProblem(address) === '');
            }
            """,
            addresses);

        Assert.Empty(accepted.Except(addresses.Where(IsReachable)));
        Assert.Empty(addresses.Where(IsReachable).Except(accepted));

        static bool IsReachable(string text) =>
            Uri.TryCreate(text, UriKind.Absolute, out var uri) && uri is { Port: not 0, Host: not ("" or "0.0.0.0" or "[::]") };
    }

    [SkippableFact]
    public async Task PaxosRing_ShowsAMomentBeforeAnElection_HasTheLeaderAndTheBallotOfThatMoment()
    {
        var (_, page) = await shared.OpenAsync();

        var leaders = await page.EvaluateAsync<string[]>("""
            async () => {
                const { Ring } = await import('/js/views/paxos/ring.js');
                const { advance, emptyState } = await import('/js/model/paxos/state.js');
                const stateOf = (leader, ballot) => {
                    const state = emptyState();
                    const nodes = ['A', 'B', 'C'].map((node) => ({ node, reachable: true, leader, ballot, promised: ballot }));
                    advance(state, { kind: 'numbers', nodes });
                    return state;
                };
                const ring = new Ring();
                ring.draw(stateOf('A', '1.A'), (id) => id, stateOf('B', '2.B'));
                return [...ring.element.querySelectorAll('[data-role=leader]')].map((node) => node.textContent);
            }
            """);

        Assert.Contains("ballot 1.A", Assert.Single(leaders), StringComparison.Ordinal);
    }
}
