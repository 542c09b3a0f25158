using System.Globalization;
using Doozer.Cli.Calls;
using Doozer.Cli.Cluster;
using Doozer.Cli.CommandLine;
using Orleans.Doozer;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Verbs;

/// <summary>The parts of <c>doozer access</c> that set and show the limits of tokens.</summary>
internal static class AccessLimits
{
    /// <summary>Returns the write that gives a token exactly these limits.</summary>
    internal static DoozerWrite WriteOf(string name, TokenLimits limits) => limits == TokenLimits.None
        ? new(WriteKind.Delete, TokenLimits.PathOf(name))
        : new(WriteKind.Set, TokenLimits.PathOf(name), limits.Encode());

    /// <summary>Changes a token's limits. Returns false if they or the token's entry changed concurrently.</summary>
    internal static async Task<bool> TryChangeAsync(
        Session session, string name, string entryPath, LimitChange change, CancellationToken cancellationToken)
    {
        string path = TokenLimits.PathOf(name);
        DoozerEntry file = await session.Client.GetAsync(path, default, cancellationToken)
            ?? new(path, default, Revision.Missing);
        DoozerCompare[] conditions = [new(path, CompareKind.At, file.Revision), new(entryPath, CompareKind.Exists)];
        DoozerWrite write = WriteOf(name, change.ApplyTo(TokenLimits.Parse(file.Value.Span) ?? TokenLimits.None));
        await session.RequireTransactionsAsync("access tokens", cancellationToken);
        return (await session.CommitAsync(path, new(conditions, [write], []), cancellationToken)).Succeeded;
    }

    /// <summary>Returns the table of the tokens' usage and limits.</summary>
    internal static async Task<string> ListUsageAsync(Session session, CancellationToken cancellationToken)
    {
        var usage = new Request { Verb = DoozerVerb.Usage };
        Response response = await session.ReadAsync(usage, cancellationToken, ServerError.UnknownVerb);
        if (response.HasErrCode)
        {
            throw Session.TooOld("the usage of access tokens");
        }

        var table = new TextTable("NAME", "USED", "QUOTA", "RATE");
        foreach (TokenState token in UsageAnswer.Parser.ParseFrom(response.Value).Tokens)
        {
            table.Add(
                token.Name,
                ByteSize.Format(token.Bytes),
                token.HasQuota ? ByteSize.Format(token.Quota) : "none",
                token.HasRate ? token.Rate.ToString(CultureInfo.InvariantCulture) : "none");
        }

        return table.ToString();
    }
}
