using Orleans.Doozer.Grains;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// The requests that a leader has admitted and not applied yet, with the retries that wait for them. A retry shares the first
/// attempt's commit. With a commit of its own, it would time out again whenever a commit takes longer than a call.
/// </summary>
internal sealed class PendingRequests
{
    private readonly Dictionary<long, RequestKey> _requestsByToken = [];
    private readonly Dictionary<RequestKey, List<(long Token, int Bytes)>?> _retries = [];

    /// <summary>Gets the size of the waiting retries, whose commands the host holds until they complete.</summary>
    public long RetryBytes { get; private set; }

    public bool Contains(RequestId request) => _retries.ContainsKey(KeyOf(request));

    /// <summary>Records a request's first attempt.</summary>
    public void Add(long token, RequestId request)
    {
        _requestsByToken.Add(token, KeyOf(request));
        _retries.Add(KeyOf(request), null);
    }

    /// <summary>Makes a retry complete together with its request's first attempt.</summary>
    public void AddRetry(long token, RequestId request, int bytes)
    {
        var retries = _retries[KeyOf(request)] ??= [];
        retries.Add((token, bytes));
        RetryBytes += bytes;
    }

    /// <summary>Completes a command, and each of its retries with the same result.</summary>
    public void Complete(CommandCompletion completion, List<CommandCompletion> completions)
    {
        completions.Add(completion);
        if (!_requestsByToken.Remove(completion.Token, out var request))
        {
            return;
        }

        _retries.Remove(request, out var retries);
        if (retries is null)
        {
            return;
        }

        foreach (var (token, bytes) in retries)
        {
            RetryBytes -= bytes;
            completions.Add(completion with { Token = token });
        }
    }

    private static RequestKey KeyOf(RequestId request) => new(request.Client, request.Sequence);
}
