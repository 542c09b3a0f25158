using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Orleans.Doozer;

/// <summary>Marks a named instance of options for which <c>KeepLastValid</c> was called.</summary>
internal sealed record ProtectedOptions<TOptions>(string Name);

/// <summary>Falls back to the last valid value when protected options cannot be created.</summary>
internal sealed class LastValidOptionsFactory<
    [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicParameterlessConstructor)] TOptions>(
    OptionsFactory<TOptions> inner, IEnumerable<ProtectedOptions<TOptions>> names, LastValidOptions values)
    : IOptionsFactory<TOptions>
    where TOptions : class
{
    public TOptions Create(string name) =>
        names.Any(options => options.Name == name) ? values.Create(name, inner.Create) : inner.Create(name);
}

/// <summary>The last valid value of all protected options, and which of them currently have an invalid configuration.</summary>
internal sealed partial class LastValidOptions(ILogger<LastValidOptions> logger, IConfiguration? configuration = null)
    : IClusterWorker
{
    private readonly ConcurrentDictionary<Key, object> _values = [];
    private readonly ConcurrentDictionary<Key, string> _errors = [];

    /// <summary>Names the options that use an earlier value. It omits the errors, which may quote secret values.</summary>
    public string? DescribeRejected() => _errors.IsEmpty ? null
        : $"invalid configuration for {string.Join(", ", _errors.Keys)}; using the last valid value (the log has the details)";

    public Task<string?> FindProblemAsync(CancellationToken cancellationToken) => Task.FromResult(DescribeRejected());

    public TOptions Create<TOptions>(string name, Func<string, TOptions> create)
        where TOptions : class
    {
        var key = new Key(typeof(TOptions), name);
        try
        {
            var value = create(name);
            _values[key] = value;
            if (_errors.TryRemove(key, out _))
            {
                LogValid(key);
            }

            return value;
        }
        catch (Exception exception) when (_values.TryGetValue(key, out var last))
        {
            // IOptionsSnapshot creates the options for every request, so each error is logged only once.
            if (!_errors.TryGetValue(key, out var logged) || logged != exception.Message)
            {
                _errors[key] = exception.Message;
                LogInvalid(key, DoozerConfigurationProvider.Redact(exception, configuration) ?? exception.Message);
            }

            return (TOptions)last;
        }
    }

    [LoggerMessage(1, LogLevel.Error,
        "The configuration for {Options} is invalid, so the last valid value stays in use. "
        + "Correct it before a restart: {Reason}")]
    private partial void LogInvalid(Key options, string reason);

    [LoggerMessage(2, LogLevel.Information, "The configuration for {Options} is valid again.")]
    private partial void LogValid(Key options);

    private sealed record Key(Type Type, string Name)
    {
        public override string ToString() => Name.Length == 0 ? Type.Name : $"{Type.Name} '{Name}'";
    }
}
