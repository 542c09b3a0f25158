using System.Collections.Concurrent;
using System.Net;
using System.Text.Json.Nodes;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>
/// Signs up customers and queries their orders through every silo of the sample, which is built with the packages of two
/// versions. Each address must get exactly one owner, and a query must include every order that was acknowledged before it.
/// </summary>
internal sealed class Customers(string last, string next) : Workload
{
    private const int Buyers = 16;
    private const int CallsPerStep = 50;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);
    private static readonly HttpClient Http = new() { Timeout = TimeSpan.FromSeconds(5) };

    // The index is the number of the race, and of its address.
    private readonly List<string> _owners = [];
    private readonly ConcurrentQueue<Guid>[] _orders = [.. Enumerable.Range(0, Buyers).Select(_ => new ConcurrentQueue<Guid>())];
    private readonly ConcurrentDictionary<Member, int> _queries = new();
    private Func<Task> _end = null!;
    private int _mixedRaces;
    private int _errors;

    public Fault Replace(int index, bool isNew) => new($"{(isNew ? "upgrade" : "roll back")} silo {index + 1}", async _ =>
    {
        var silo = Cluster.Silos[index];
        await silo.StopAsync(Limit);
        silo.Program = isNew ? next : last;
        silo.Start();
        await UntilServingAsync(silo);
    });

    public override async Task StartAsync()
    {
        Cluster.Silos.ForEach(silo => silo.Start());
        await Task.WhenAll(Cluster.Silos.Select(UntilServingAsync));
        Func<Task>[] ends =
        [
            Run.RunInBackground(SignUpAsync),
            .. Cluster.Silos.Select(silo => Run.RunInBackground(stop => OrderAsync(silo, stop))),
        ];
        _end = () => Task.WhenAll(ends.Select(end => end()));
        await CheckRoundAsync();
    }

    /// <summary>Waits until another voter may stop, for more sign-ups, and for more answers of every silo's view.</summary>
    public override async Task CheckRoundAsync()
    {
        await Cluster.RunCliAsync(["status", "--wait"]);
        var races = _owners.Count + CallsPerStep;
        var goals = Cluster.Silos.ToDictionary(silo => silo, silo => _queries.GetValueOrDefault(silo) + CallsPerStep);
        await Run.UntilAsync(() => Run.Violations > 0 || HasProgressed(), "sign-ups and queries continue", Limit);
        Require.That(Run.Violations == 0, "a sign-up or a query was wrong");

        bool HasProgressed() => _owners.Count >= races && goals.All(goal => _queries.GetValueOrDefault(goal.Key) >= goal.Value);
    }

    public override async Task<string> FinishAsync()
    {
        await _end();
        foreach (var silo in Cluster.Silos)
        {
            for (var buyer = 0; buyer < Buyers; buyer++)
            {
                await Run.UntilAsync(() => TryQueryAsync(silo, buyer, Run.Stop), $"{silo} answers queries", Limit);
            }
        }

        await CheckStoredAccountsAsync();
        Require.That(_mixedRaces > 0, "no sign-ups raced through silos of both versions");
        return $"{_owners.Count} addresses have one owner each, {_mixedRaces} of them after a race through both versions; "
            + $"{_queries.Values.Sum()} queries missed none of {_orders.Sum(orders => orders.Count)} orders; "
            + $"{_errors} requests returned an error";
    }

    protected override bool Prepare()
    {
        Orders.OpenRoutes(Cluster);
        foreach (var silo in Cluster.Silos)
        {
            silo.Program = last;
            silo.Arguments = ["--urls", $"{Orders.AddressOf(silo, "")}", "--Logging:LogLevel:Default", "Warning"];
        }

        return true;
    }

    private static string AddressOf(int race) => $"user{race}@example.com";

    private Task<TimeSpan> UntilServingAsync(Member silo) =>
        Run.UntilAsync(() => TryQueryAsync(silo, buyer: 0, Run.Stop), $"{silo} answers queries", Limit);

    private async Task SignUpAsync(CancellationToken stop)
    {
        for (var race = 0; ; race++)
        {
            var address = AddressOf(race);
            var claims = await Task.WhenAll(
                Cluster.Silos.Select((_, silo) => ClaimAsync($"c{race}s{silo}", address, silo, stop)));
            var winners = Array.FindAll(claims, claim => claim.IsAccepted);
            Require.That(winners.Length == 1, $"{winners.Length} sign-ups for {address} were accepted");
            _owners.Add(winners[0].Customer);
            if (claims.DistinctBy(claim => claim.Program).Count() > 1)
            {
                _mixedRaces++;
            }

            // This address may have been taken before the silo started, or under the other version.
            var taken = AddressOf(race / 2).ToUpperInvariant();
            var late = await ClaimAsync($"c{race}late", taken, race, stop);
            Require.That(!late.IsAccepted, $"{late.Customer} got {taken}, which {_owners[race / 2]} has");
            await Task.Delay(Pause, stop);
        }
    }

    // A sign-up is idempotent, so one with an unknown outcome is repeated through the next silo.
    private async Task<Claim> ClaimAsync(string customer, string address, int firstSilo, CancellationToken stop)
    {
        for (var attempt = firstSilo; ; attempt++)
        {
            var silo = Cluster.Silos[attempt % Cluster.Silos.Count];
            if (await TrySendAsync(HttpMethod.Put, silo, $"/customers/{customer}?email={address}", stop) is { } answer)
            {
                return new(customer, answer.Status == HttpStatusCode.OK, silo.Program);
            }

            await Task.Delay(Pause, stop);
        }
    }

    private async Task OrderAsync(Member silo, CancellationToken stop)
    {
        for (var call = 0; ; call++)
        {
            var buyer = call % Buyers;
            if (await TrySendAsync(HttpMethod.Post, silo, $"/customers/buyer{buyer}/orders", stop) is { } answer)
            {
                _orders[buyer].Enqueue(JsonNode.Parse(answer.Body)!.GetValue<Guid>());
            }

            await TryQueryAsync(Cluster.Silos[call % Cluster.Silos.Count], buyer, stop);
            await Task.Delay(Pause, stop);
        }
    }

    private async Task<bool> TryQueryAsync(Member silo, int buyer, CancellationToken stop)
    {
        var owed = _orders[buyer].ToArray();
        if (await TrySendAsync(HttpMethod.Get, silo, $"/customers/buyer{buyer}/orders", stop) is not { } answer)
        {
            return false;
        }

        var found = JsonNode.Parse(answer.Body)!.AsArray().Select(row => row!["id"]!.GetValue<Guid>());
        var missing = owed.Except(found).ToList();
        Require.That(missing is [], $"a query of {silo} missed the acknowledged orders {string.Join(' ', missing.Take(5))}");
        _queries.AddOrUpdate(silo, 1, (_, queries) => queries + 1);
        return true;
    }

    // The files are read without the silos' views, which enforce the key.
    private async Task CheckStoredAccountsAsync()
    {
        await using var doozer = Cluster.ConnectClient(isTcp: true);
        var accounts = await doozer.WalkAsync("/grain/*/*/account*/*", cancellationToken: Run.Stop).ToListAsync(Run.Stop);
        var holders = accounts.ToLookup(
            file => $"{JsonNode.Parse(file.DecodeValue().Span)!["Email"]}",
            file => DoozerPath.Parent(file.Path),
            StringComparer.OrdinalIgnoreCase);
        foreach (var (race, owner) in _owners.Index())
        {
            var stored = holders[AddressOf(race)].ToList();
            Require.That(
                stored is [var only] && only.EndsWith(owner, StringComparison.Ordinal),
                $"{owner} got {AddressOf(race)}, but it is stored for [{string.Join(' ', stored)}]");
        }
    }

    /// <summary>Returns a success or a conflict, or null if the outcome is unknown.</summary>
    private async Task<Answer?> TrySendAsync(HttpMethod method, Member silo, string route, CancellationToken stop)
    {
        try
        {
            using var request = new HttpRequestMessage(method, Orders.AddressOf(silo, route));
            using var response = await Http.SendAsync(request, stop);
            if (response.StatusCode is HttpStatusCode.OK or HttpStatusCode.Conflict)
            {
                return new(response.StatusCode, await response.Content.ReadAsStringAsync(stop));
            }

            Interlocked.Increment(ref _errors);
            return null;
        }
        catch (Exception exception) when (exception is HttpRequestException or OperationCanceledException)
        {
            // The silo is stopped, or the request has timed out.
            return null;
        }
    }

    private sealed record Answer(HttpStatusCode Status, string Body);

    private sealed record Claim(string Customer, bool IsAccepted, string Program);
}
