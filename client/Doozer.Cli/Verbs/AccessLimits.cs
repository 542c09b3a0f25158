using System.Globalization;
using Doozer.Cli.Calls;
using Doozer.Cli.Cluster;
using Doozer.Cli.CommandLine;
using Google.Protobuf;
using Orleans.Doozer;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Verbs;

/// <summary>The parts of <c>doozer access</c> that set and show the limits of tokens.</summary>
internal static class AccessLimits
{
    /// <summary>Returns the write that gives a token exactly these limits.</summary>
    internal static TransactionWrite WriteOf(string name, TokenLimits limits) => limits == TokenLimits.None
        ? new() { Kind = (int)WriteKind.Delete, Path = TokenLimits.PathOf(name) }
        : new() { Kind = (int)WriteKind.Set, Path = TokenLimits.PathOf(name), Value = ByteString.CopyFrom(limits.Encode()) };

    /// <summary>Changes a token's limits. Returns false if they or the token's entry changed concurrently.</summary>
    internal static async Task<bool> TryChangeAsync(
        Session session, string name, string entryPath, LimitChange change, CancellationToken cancellationToken)
    {
        string path = TokenLimits.PathOf(name);
        Response file = await session.ReadAsync(new Request { Verb = DoozerVerb.Get, Path = path }, cancellationToken);
        var call = new TransactionCall
        {
            Compares =
            {
                new TransactionCompare { Path = path, Kind = (int)CompareKind.At, Revision = file.Rev },
                new TransactionCompare { Path = entryPath, Kind = (int)CompareKind.Exists },
            },
            Then = { WriteOf(name, change.ApplyTo(TokenLimits.Parse(file.Value.Span) ?? TokenLimits.None)) },
        };
        return (await session.CommitAsync(call, path, cancellationToken, "access tokens")).Succeeded;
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
